#include "ctl/cli/help.h"

#include <CLI/CLI.hpp>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "usage/description.h"
#include "usage/similar.h"

namespace metasrv::ctl {
namespace {

struct CommandHelp {
  const char* group;    // the heading in the help; empty for a further example of a listed command
  std::string example;  // a command line without the program's name
};

constexpr const char* kCluster = "Cluster";
constexpr const char* kKeys = "Keys";
constexpr const char* kBackups = "Backup and restore";
constexpr const char* kPast = "Past changes";
constexpr const char* kTools = "Diagnosis and tools";
constexpr const char* kScripts = "Only for upstream's scripts";

const std::vector<CommandHelp>& CommandHelps() {
  static const std::vector<CommandHelp> kHelps = {
      {kCluster, "init meta-1 meta-2 meta-3 --backup-url s3://bucket/meta"},
      {"", "init --adopt members/*/databend-meta.toml"},
      {kCluster, "member list"},
      {"", "member can-stop meta-2"},
      {"", "member remove meta-3"},
      {"", "member force-quorum meta-1"},
      {kCluster, "wait-ready --timeout 10m"},
      {kCluster, "status --check"},
      {kCluster, "transfer-leader --to 2"},
      {kCluster, "confirm-move --admin-api-address meta-9:28002"},
      {kCluster, "set-feature --feature delete_first --enable true"},
      {kCluster, "list-features"},
      {kKeys, "kv get __fd_database/default/sales"},
      {"", "kv get app/a --at '10m ago'"},
      {"", "kv put locks/nightly host-7 --ttl 30s --if-seq 0"},
      {"", "kv list __fd_users/ --limit 10"},
      {"", "kv delete tmp/ --prefix"},
      {"", "kv watch __fd_table"},
      {kBackups, "backup status s3://bucket/meta"},
      {"", "backup verify s3://bucket/meta --key-file backup.key --max-age 12h"},
      {"", "backup now"},
      {"", "backup prune s3://bucket/meta --keep 7d"},
      {kBackups, "export --db backup.rows.zst --require-confirmed"},
      {kBackups,
       "restore --from s3://bucket/meta --raft-dir-root out --members meta-cluster/nodes/*/databend-meta.toml"},
      {"", "restore --db backup.rows.zst --raft-dir 1=/srv/meta --initial-cluster 1=meta-1:28004"},
      {kBackups, "verify --db backup.rows.zst"},
      {kBackups, "filter-tenant --tenant acme --input backup.rows.zst --output acme.jsonl"},
      {kPast, "history --table sales.orders --brief --since '2h ago'"},
      {"", "history --sql-user alice --deleted --since '2h ago'"},
      {"", "history --prefix app/ --since 2027-01-02T13:05:00Z"},
      {kPast, "diff --from 48212 --database sales"},
      {kPast, "undo 48213 --apply"},
      {kTools, "top --once"},
      {kTools, "sizes"},
      {"", "sizes --db backup.rows.zst"},
      {kTools, "bug-report"},
      {kTools, "metrics"},
      {kTools, "raft-dir"},
      {kTools, "dump-raft-log-wal --raft-dir /var/lib/databend/raft"},
      {kTools, "lua --file script.lua"},
      {kScripts, "get --key app/a"},
      {kScripts, "upsert --key app/a --value 1"},
      {kScripts, "list --prefix app/"},
      {kScripts, "delete --key app/a"},
      {kScripts, "watch --prefix app"},
      {kScripts, "keys-layout --depth 1 --bytes --live"},
      {kScripts, "member-list"},
      {kScripts, "import --raft-dir /var/lib/databend/raft --db backup.jsonl"},
      {kScripts, "trigger-snapshot --admin-api-address meta-1:28002"},
      {kScripts, "bench-client-num-conn --num 100"},
  };
  return kHelps;
}

// Adds the examples to all subcommands of `command`, recursively. `words` is the path to `command`, such as "kv ".
void AddHelp(CLI::App& command, const std::string& words) {
  for (CLI::App* below : command.get_subcommands([](CLI::App* app) { return !app->get_name().empty(); })) {
    const std::string path = words + below->get_name() + " ";
    std::string examples;
    for (const CommandHelp& help : CommandHelps()) {
      if ((help.example + " ").starts_with(path)) examples += "\n  databend-metactl " + help.example;
    }
    below->footer("Example:" + examples);
    AddHelp(*below, path);
  }
}

// Lists the commands in the order and groups of CommandHelps(), and before the global options, which few users need.
class GroupFormatter final : public CLI::Formatter {
 public:
  std::string make_help(const CLI::App* app, std::string name, CLI::AppFormatMode mode) const override {
    if (app->get_parent() != nullptr) return CLI::Formatter::make_help(app, name, mode);
    return make_description(app) + make_usage(app, name) + make_subcommands(app, mode) + make_groups(app, mode) + "\n" +
           make_footer(app);
  }

  // CLI11 would add how many options of a group are required, and which others each option excludes. The error of a
  // wrong combination says that.
  std::string make_description(const CLI::App* app) const override {
    return app->get_description().empty() ? "" : app->get_description() + "\n";
  }
  std::string make_option_opts(const CLI::Option* option) const override {
    const std::string text = CLI::Formatter::make_option_opts(option);
    return text.substr(0, text.find(" " + get_label("Excludes") + ":"));
  }

  std::string make_subcommands(const CLI::App* app, CLI::AppFormatMode mode) const override {
    if (app->get_parent() != nullptr) return CLI::Formatter::make_subcommands(app, mode);
    std::string text;
    std::string_view last_group;
    for (const auto& [group, example] : CommandHelps()) {
      if (*group == '\0') continue;
      if (last_group != group) text += std::string("\n") + group + ":\n";
      last_group = group;
      text += make_subcommand(app->get_subcommand(example.substr(0, example.find(' '))));
    }
    return text;
  }
};

void SetFormatter(CLI::App& command, const std::shared_ptr<CLI::Formatter>& formatter) {
  command.formatter(formatter);
  for (CLI::App* below : command.get_subcommands([](CLI::App*) { return true; })) SetFormatter(*below, formatter);
}

}  // namespace

void AddGroupsAndExamples(CLI::App& program) {
  AddHelp(program, "");
  SetFormatter(program, std::make_shared<GroupFormatter>());
  program.footer("`databend-metactl COMMAND --help` shows a command's options and an example.");
}

const CLI::App& NamedCommand(const CLI::App& program) {
  const std::vector<CLI::App*> named = program.get_subcommands();
  return named.empty() || named.front()->get_name().empty() ? program : NamedCommand(*named.front());
}

std::string ShortUsage(const CLI::App& program) {
  const CLI::App& command = NamedCommand(program);
  std::string name = command.get_name();
  for (const CLI::App* above = command.get_parent(); above != nullptr; above = above->get_parent())
    name.insert(0, above->get_name() + " ");
  return CLI::Formatter().make_usage(&command, name) + "For more information, try '" + name + " --help'.\n";
}

std::string CommandChoices(const CLI::App& command) {
  if (command.get_parent() == nullptr) return "";
  std::string text;
  for (const usage::Command& below : usage::Describe(command).commands)
    text += (text.empty() ? "\nThe commands are: " : ", ") + below.name;
  return text;
}

std::optional<std::string> LikelyMeant(const CLI::App& command, const std::string& word) {
  const usage::Command described = usage::Describe(command);
  std::vector<std::string> names;
  if (word.starts_with("--")) {
    for (const usage::Option& option : described.options) {
      for (const std::string& name : option.names) {
        if (name.starts_with("--")) names.push_back(name.substr(2));
      }
    }
    const auto meant = usage::LikelyMeant(word.substr(2, word.find('=') - 2), names);
    return meant ? std::optional("--" + *meant) : std::nullopt;
  }
  for (const usage::Command& below : described.commands) names.push_back(below.name);
  for (const usage::Command& below : usage::AllCommands(described)) {
    if (below.name.ends_with(" " + word)) return below.name;
  }
  return usage::LikelyMeant(word, names);
}

}  // namespace metasrv::ctl
