#include "ctl/cli/command_line.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "common/result.h"
#include "common/version.h"
#include "ctl/cli/command_table.h"
#include "ctl/cli/everyday_flags.h"
#include "ctl/cli/help.h"
#include "ctl/cli/source_flags.h"
#include "usage/decimal.h"
#include "usage/empty_values.h"
#include "usage/help_as.h"

namespace metasrv::ctl {
namespace {

constexpr const char* kAdminDefault = "127.0.0.1:28002";
constexpr const char* kWithoutCommand = "Without a command, for upstream's old scripts";
constexpr const char* kInputFile = "File to read, also .zst and .gz; standard input when empty";
constexpr const char* kAllowIncomplete = "Take what a backup has, although `verify` refuses it";
constexpr const char* kSeqBumpDefault = "1000000000000";
constexpr const char* kSnapshotAdminDefault = "127.0.0.1:28101";  // differs upstream, too (metactl.md §2)

const std::vector<usage::ExitStatus> kExitStatuses = {
    {0, "Success"},
    {1,
     "The command failed. With --output json, an absent key and a failed --if-seq also print an object with `error`"},
    {2, "Wrong usage"},
    {3, "status --check: the worst finding is a warning"},
    {4, "status --check: the cluster is at risk, serves only reads, or is down"}};

std::string IndexOrRange(std::string& text) { return text.contains("..") ? "" : usage::Decimal()(text); }

std::string UnknownCommand(const std::string& word) {
  return "unrecognized subcommand '" + usage::EmptyValues::Unmarked(word) + "'";
}

std::string VersionLine() { return "databend-metactl v" + BuildName() + "-simd(" + kCompiler + "-" + kBuildTime + ")"; }

// Options before the subcommand; on their own they are the flag-only form (§3).
struct GlobalOptions {
  bool do_export = false;
  bool do_import = false;
  std::optional<std::string> raft_dir;
  std::optional<std::uint64_t> chunk_size;
  std::string db;
  std::vector<std::string> initial_cluster;
  std::uint64_t id = 0;
};

// Declares the options on a CLI11 app, fills the commands while parsing and picks the one that was named.
class Parser {
 public:
  explicit Parser(const client::Context& context)
      : app_("Controls a Databend meta service: members, keys, backup and restore", "databend-metactl"),
        context_(context) {
    app_.set_version_flag("-V,--version", VersionLine());
    app_.require_subcommand(0, 1);
    DeclareGlobalOptions();
    DeclareEverydayCommands(table_);
    DeclareClientCommands();
    DeclareBackupCommands();
    DeclareArchiveCommands();
    DeclareHistoryCommands();
    DeclareAdminCommands();
    DeclareTools();
    table_.Complete();
    AddGroupsAndExamples(app_);
  }

  std::expected<Invocation, Message> Parse(std::vector<std::string> arguments,
                                           const std::optional<std::string>& env_address) {
    std::reverse(arguments.begin(), arguments.end());  // CLI11 takes them from the back
    try {
      app_.parse(std::move(arguments));
    } catch (const CLI::CallForHelp&) {
      const auto unknown = app_.remaining();
      if (!unknown.empty()) return std::unexpected(UsageError(UnknownCommand(unknown.front())));
      return std::unexpected(Message{0, app_.help()});
    } catch (const CLI::CallForVersion& version) {
      return std::unexpected(Message{0, std::string(version.what()) + "\n"});
    } catch (const CLI::ParseError& error) {
      return std::unexpected(Refusal(error));
    }
    if (help_as_.is_asked()) return std::unexpected(Message{0, help_as_.Text()});
    if (auto command = table_.ParsedCommand()) {
      if (const auto problem = WhyTargetIsUnclear(*command)) return std::unexpected(UsageError(*problem));
      if (auto* snapshot = std::get_if<TriggerSnapshotCommand>(&*command); snapshot != nullptr && !HasAddress())
        snapshot->fallback = Address{.admin = table_.WithScheme(kAdminDefault)};
      return Invocation{*std::move(command), table_.access(), table_.names_address(), Unused(env_address)};
    }
    ASSIGN_OR_RETURN(auto command, FlagOnlyForm(env_address));
    return Invocation{std::move(command), table_.access(), table_.names_address() || env_address.has_value(),
                      Unused(std::nullopt)};
  }

  [[nodiscard]] std::optional<std::string> ContextFile() const { return table_.ContextFile(); }

 private:
  [[nodiscard]] bool HasAddress() const {
    return table_.names_address() || !context_.endpoints.empty() || !context_.admin_address.empty();
  }

  [[nodiscard]] Message Refusal(const CLI::ParseError& error) const {
    const CLI::App& command = NamedCommand(app_);
    if (std::ranges::contains(app_.remaining(/*recurse=*/true), "", usage::EmptyValues::Unmarked))
      return UsageError("an argument is empty, and no option takes it");
    const std::vector<std::string> unknown = command.remaining();
    if (unknown.empty()) return UsageError(error.what() + CommandChoices(command));
    const std::string word = usage::EmptyValues::Unmarked(unknown.front());
    const bool is_command = !word.starts_with('-') && command.get_require_subcommand_max() > 0;
    const std::string why = is_command ? UnknownCommand(word) : error.what();
    const auto meant = LikelyMeant(command, word);
    return UsageError(why + (meant ? "\nDid you mean '" + *meant + "'?" : CommandChoices(command)));
  }

  [[nodiscard]] std::optional<std::string> WhyTargetIsUnclear(const Command& command) const {
    const auto* confirm = std::get_if<ConfirmMoveCommand>(&command);
    const bool uses_endpoints =
        !table_.names_address() && !context_.endpoints.empty() && context_.admin_address.empty();
    if (confirm != nullptr && (confirm->via.endpoints.size() > 1 || uses_endpoints))
      return "--admin-api-address is required: name one node, the one that waits";
    if (const auto* remove = std::get_if<KvDeleteCommand>(&command);
        remove != nullptr && remove->is_prefix && remove->key.empty())
      return "the prefix is empty, and would match every key: name one";
    const bool prunes = std::holds_alternative<BackupPruneCommand>(command);
    if (prunes && table_.global_address() && NamedCommand(app_).count("URL") == 0)
      return "--endpoints names a cluster, but the archive would be that of the context: name the archive's URL";
    return std::nullopt;
  }

  // Released scripts may give these, so they are no errors.
  [[nodiscard]] std::vector<std::string> Unused(const std::optional<std::string>& env_address) const {
    std::vector<std::string> warnings;
    const CLI::App& command = NamedCommand(app_);
    if (table_.names_log_level()) warnings.emplace_back("--log-level has no effect: the tool writes no log");
    if (&command == &app_) return warnings;
    for (const CLI::Option* option : app_.get_options()) {
      if (option->count() > 0 && option->get_group() == kWithoutCommand) {
        warnings.push_back(option->get_name() + " has no effect before `" + command.get_name() +
                           "`; see that command's --help");
      }
    }
    const bool takes_address = !command.get_option("--endpoints")->get_group().empty();
    if (table_.global_address() && !takes_address)
      warnings.push_back("--grpc-api-address has no effect on `" + command.get_name() + "`; see that command's --help");
    if (!env_address.value_or("").empty() && table_.has_used_default_address()) {
      warnings.emplace_back("METASRV_GRPC_API_ADDRESS has no effect on commands: use METACTL_ENDPOINTS or --endpoints");
    }
    return warnings;
  }

  void DeclareGlobalOptions() {
    const std::array options = {
        app_.add_flag("--export", global_.do_export,
                      "Write a backup, as `export` does [env: METASRV_GRPC_API_ADDRESS]"),
        app_.add_flag("--import", global_.do_import, "Restore a backup, as `import` does"),
        app_.add_option("--raft-dir", global_.raft_dir, "Data directory of a stopped node"),
        app_.add_option("--export-chunk-size", global_.chunk_size, "Lines per message of an export")
            ->transform(usage::Decimal()),
        table_.AllowEmpty(app_.add_option("--db", global_.db, "Backup file; standard input or output when empty")),
        app_.add_option("--initial-cluster", global_.initial_cluster),
        app_.add_option("--id", global_.id, "Node id")->transform(usage::Decimal())};
    for (CLI::Option* option : options) option->group(kWithoutCommand);
    AddPeers(app_.get_option("--initial-cluster"));
  }

  void DeclareClientCommands() {
    auto* status = table_.Add("status", "Print the cluster as one node sees it", StatusCommand{});
    table_.AddGrpcAddress(status);
    status->app->add_flag("--check", status->command.check,
                          "Begin with the verdict; exit with 3 on a warning, and 4 unless serving");
    auto* get = table_.Add("get", "Print one key as JSON", GetCommand{});
    table_.AddGrpcAddress(get);
    table_.AllowEmpty(get->app->add_option("--key", get->command.key, "Key to read"))->required()->check(TextOnly);
    get->app->add_flag("--decode", get->command.decode, "Print what Databend has stored there as text");
    auto* at = get->app->add_option("--at", get->command.at, PointHelp("Read the past"));
    for (CLI::Option* option : AddTimeline(get->app, get->command.source)) option->needs(at);
    auto* upsert = table_.Add("upsert", "Write one key", UpsertCommand{});
    table_.AddGrpcAddress(upsert);
    table_.AllowEmpty(upsert->app->add_option("--key", upsert->command.key, "Key to write"))
        ->required()
        ->check(TextOnly);
    table_.AllowEmpty(upsert->app->add_option("--value", upsert->command.value, "Value, as text"))->required();
    auto* list = table_.Add("list", "Print the keys that begin with a prefix", ListCommand{});
    table_.AddGrpcAddress(list);
    table_.AllowEmpty(list->app->add_option("--prefix", list->command.prefix, "Beginning of the keys"))
        ->required()
        ->check(TextOnly);
    list->app->add_flag("--decode", list->command.decode, "Also print what Databend stores as text");
    auto* remove = table_.Add("delete", "Delete one key", DeleteCommand{});
    table_.AddGrpcAddress(remove);
    table_.AllowEmpty(remove->app->add_option("--key", remove->command.key, "Key to delete"))
        ->required()
        ->check(TextOnly);
    auto* watch = table_.Add("watch", "Print the changes below a prefix as they happen", WatchCommand{});
    table_.AddGrpcAddress(watch);
    table_.AllowEmpty(watch->app->add_option("--prefix", watch->command.prefix, "Directory to watch"))
        ->required()
        ->check(TextOnly);
    watch->app->add_flag("--decode", watch->command.decode, "Also print what Databend stores as text");
    table_.AddGrpcAddress(table_.Add("member-list", "Print the gRPC addresses of all nodes", MemberListCommand{}));
    auto* layout = table_.Add("keys-layout", "Count the keys of each directory", KeysLayoutCommand{});
    table_.AddGrpcAddress(layout);
    layout->app->add_option("--depth", layout->command.depth, "Deepest level to print")->transform(usage::Decimal());
    layout->app->add_flag("--live", layout->command.live, "Count the current state, also before the first snapshot");
    layout->app->add_flag("--bytes", layout->command.bytes, "Also print the bytes of the keys and their records");
  }

  void DeclareBackupCommands() {
    auto* backup = table_.Add("export", "Write a backup of a running node, a directory, or a point of an archive",
                              ExportCommand{});
    table_.AddGrpcAddress(backup);
    backup->app->add_option("--raft-dir", backup->command.raft_dir, "Data directory of a stopped node");
    backup->app->add_option("--chunk-size", backup->command.chunk_size, "Lines per message from a running node")
        ->transform(usage::Decimal());
    table_.AllowEmpty(backup->app->add_option(
        "--db", backup->command.db,
        "File to write: .rows.zst is binary, .zst and .gz are compressed JSON; standard output when empty"));
    backup->app->add_option("--id", backup->command.id, "Node id for a directory that has none")
        ->transform(usage::Decimal());
    auto* strict =
        backup->app->add_flag("--require-confirmed", backup->command.require_confirmed,
                              "Also refuse upstream's server, and a node that has had no leader since its import");
    strict->excludes("--raft-dir");
    backup->app
        ->add_flag("--allow-stale", backup->command.allow_stale,
                   "Take what the node has, even if it may lack acknowledged writes")
        ->excludes(strict);
    backup->app->add_flag("--salvage", backup->command.salvage, "Export what is readable of a corrupt directory")
        ->needs("--raft-dir");
    auto* from = AddSourcePoint(backup->app, backup->command.from, context_.archive,
                                "the directory of --db, $TMPDIR or /var/tmp");
    from->excludes("--grpc-api-address", "--raft-dir", "--chunk-size", "--id", "--require-confirmed", "--allow-stale");
    auto* import = table_.Add("import", "Replace a data directory by a backup", ImportCommand{});
    import->app->add_option("--raft-dir", import->command.raft_dir, "Data directory to replace")->required();
    table_.AllowEmpty(import->app->add_option("--db", import->command.db, kInputFile));
    AddPeers(import->app->add_option("--initial-cluster", import->command.initial_cluster));
    import->app->add_option("--id", import->command.id, "This node's id in the new cluster")
        ->transform(usage::Decimal());
    import->app->add_flag("--allow-incomplete", import->command.allow_incomplete, kAllowIncomplete);
    CommandTable::AddOutput(import);
    DeclareRestore();
    auto* verify = table_.Add("verify", "Check a backup without importing it", VerifyCommand{});
    table_.AllowEmpty(verify->app->add_option("--db", verify->command.db, kInputFile));
    verify->app->add_option("--state-hash", verify->command.state_hash,
                            "State hash that the backup must have, as a node shows it at /v1/cluster/state_hash");
    AddSourcePoint(verify->app, verify->command.from, context_.archive, "$TMPDIR or /var/tmp")->excludes("--db");
    CommandTable::AddOutput(verify);
    DeclareFilter();
  }

  void DeclareRestore() {
    auto* restore = table_.Add("restore", "Make a new cluster of a backup or an archive: its members' data directories",
                               RestoreCommand{});
    table_.AllowEmpty(restore->app->add_option("--db", restore->command.db, kInputFile));
    auto* members = restore->app->add_option_group("members")->require_option(1);
    AddPeers(members->add_option("--initial-cluster", restore->command.initial_cluster));
    auto* files = members->add_option("--members", restore->command.member_files, "Configuration file of each member")
                      ->type_name("FILE");
    auto* places = restore->app->add_option_group("directories");
    places
        ->add_option("--raft-dir", restore->command.raft_dirs, "Directory of one member, <id>=<directory>; repeatable")
        ->expected(1)
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
    files->needs(places->add_option("--raft-dir-root", restore->command.raft_dir_root,
                                    "Where every member gets a directory: meta<id>, or its host with --members"));
    places->require_option(1);
    restore->app->add_flag("--overwrite", restore->command.overwrite, "Replace the data that is in the directories");
    restore->app->add_flag("--allow-incomplete", restore->command.allow_incomplete, kAllowIncomplete);
    restore->app
        ->add_option("--bump-seq", restore->command.bump_seq,
                     "Continue the seq exactly this far above the backup's, instead of raising it by the clock")
        ->expected(0, 1)
        ->default_str(kSeqBumpDefault)
        ->transform(usage::Decimal());
    AddSourcePoint(restore->app, restore->command.from, context_.archive, "the directory of the first member")
        ->excludes("--db", "--allow-incomplete");
    CommandTable::AddOutput(restore);
  }

  void DeclareArchiveCommands() {
    CLI::App* group = table_.AddGroup("backup", "Inspect and maintain the archive that a cluster writes");
    auto* status =
        table_.Add("status", "Print what can be restored; needs no cluster and no key", BackupStatusCommand{}, group);
    AddArchiveUrl(status->app, status->command.from.url);
    CommandTable::AddOutput(status);
    auto* verify =
        table_.Add("verify", "Replay the archive and compare its state hashes", BackupVerifyCommand{}, group);
    AddArchiveUrl(verify->app, verify->command.from.url);
    AddReplayOptions(verify->app, verify->command.from, "$TMPDIR or /var/tmp");
    verify->app->add_option("--max-age", verify->command.max_age,
                            "Fail if the newest restorable point is older, as in 10m");
    CommandTable::AddOutput(verify);
    auto* now = table_.Add("now", "Take a full backup, and wait until it is restorable", BackupNowCommand{}, group);
    now->app->add_option("--timeout", now->command.timeout, "Give up waiting after this time")->capture_default_str();
    table_.AddVia(now, kAdminDefault);
    auto* prune = table_.Add("prune", "Delete old backups, also of former clusters", BackupPruneCommand{}, group);
    AddArchiveUrl(prune->app, prune->command.from.url);
    auto* what = prune->app->add_option_group("what")->require_option(1);
    what->add_option("--keep", prune->command.keep, "Keep what a restore within this period needs, as in 7d");
    what->add_option("--history", prune->command.from.history, "Delete this history, as `backup status` names it");
    AddKeyOptions(prune->app, prune->command.from);
    prune->app->add_flag("--apply", prune->command.apply, "Carry the plan out; without it, only print it");
    CommandTable::AddOutput(prune);
  }

  void AddArchiveUrl(CLI::App* app, std::string& url) const {
    url = context_.archive;
    app->add_option("URL", url, kArchiveUrl)->required(url.empty())->capture_default_str();
  }

  void DeclareHistoryCommands() {
    auto* history =
        table_.Add("history", "Print each change of a table, a user or a key, with its origin", HistoryCommand{});
    auto* keys = history->app->add_option_group("what")->require_option();
    auto* key =
        table_.AllowEmpty(keys->add_option("KEY,--key", history->command.key, "Key to follow"))->check(TextOnly);
    table_.AllowEmpty(keys->add_option("--prefix", history->command.prefix, "Follow all keys that begin with this"))
        ->check(TextOnly)
        ->excludes(key);
    AddObjectFilter(keys, history->command.object);
    keys->add_flag("--deleted", history->command.only_deletions, "Only what removed an object, a column or rows");
    history->app->add_flag("--brief", history->command.is_brief,
                           "Print one line for each statement, with its rows and its user");
    keys->add_option("--since", history->command.since, PointHelp("First entry"));
    history->app->add_option("--until", history->command.until, PointHelp("Last entry"));
    AddTimeline(history->app, history->command.source);
    AddClusterAddress(history);
    auto* diff = table_.Add("diff", "Print the keys that differ between two points of the past", DiffCommand{});
    diff->app->add_option("--from", diff->command.from, PointHelp("The old state"))->required();
    diff->app->add_option("--to", diff->command.to, "The new state, likewise; by default the end");
    table_.AllowEmpty(diff->app->add_option("--prefix", diff->command.prefix, "Only keys that begin with this"))
        ->check(TextOnly);
    AddObjectFilter(diff->app, diff->command.object);
    AddTimeline(diff->app, diff->command.source);
    AddClusterAddress(diff);
    DeclareUndo();
  }

  template <class T>
  static void AddClusterAddress(T* subcommand) {
    subcommand->app
        ->add_option("--grpc-api-address,--endpoints", subcommand->command.source.cluster_address,
                     "gRPC address of a node; of several histories, its cluster's is read")
        ->check(ValidateAddressList);
    CommandTable::AddOutput(subcommand);
  }

  void DeclareUndo() {
    auto* undo = table_.Add("undo", "Revert a statement or log entries in the live cluster", UndoCommand{});
    UndoFilter& filter = undo->command.filter;
    auto* what = undo->app->add_option_group("entries")->require_option(1, 2);
    what->add_option("INDEX", undo->command.entries,
                     "A log index, for its whole statement; or FROM..TO of indexes or times")
        ->transform(CLI::Validator(IndexOrRange, ""));
    what->add_option("--query", filter.query, "The entries of the statement with this query id");
    undo->app->add_option("--client", filter.client, "Only entries from this host or host:port");
    undo->app->add_option("--login", filter.login, "Only entries of this login");
    undo->app->add_option("--prefix", filter.prefix, "Only keys that begin with this")->check(TextOnly);
    AddObjectFilter(undo->app, filter.object);
    undo->app->add_flag("--apply", undo->command.apply, "Carry the plan out; without it, only print it");
    undo->app->add_flag("--in-steps", undo->command.in_steps, "Use several transactions; can be resumed, not atomic");
    undo->app->add_flag("--any-cluster", undo->command.any_cluster, "Do not check that the history is this cluster's");
    AddTimeline(undo->app, undo->command.source);
    table_.AddGrpcAddress(undo);
  }

  void DeclareFilter() {
    auto* filter = table_.Add("filter-tenant", "Cut one tenant out of a backup", FilterTenantCommand{});
    const auto is_given = [](const std::string& text) { return text.empty() ? std::string("name a tenant") : ""; };
    table_.AllowEmpty(filter->app->add_option("--tenant", filter->command.tenant, "Tenant to keep"))
        ->required()
        ->check(is_given);
    table_.AllowEmpty(filter->app->add_option("--input", filter->command.input, kInputFile));
    table_.AllowEmpty(
        filter->app->add_option("--output", filter->command.output, "File to write; standard output when empty"));
    auto* from = AddSourcePoint(filter->app, filter->command.from, context_.archive,
                                "the directory of --output, $TMPDIR or /var/tmp");
    filter->app->get_option("--temp-dir")->remove_needs(from->excludes("--input"));
    filter->app->add_flag("--dry-run", filter->command.dry_run, "Only check, and name every problem");
    filter->app->add_flag("--json", filter->command.json, "With --dry-run: print the counts as JSON lines")
        ->needs("--dry-run");
    AddChoice<Unmarked>(filter->app, "--unmarked", filter->command.unmarked,
                        {{"fail", Unmarked::kFail}, {"drop", Unmarked::kDrop}, {"keep", Unmarked::kKeep}},
                        "What becomes of records that no tenant claims");
    AddChoice<Missing>(filter->app, "--missing", filter->command.missing,
                       {{"fail", Missing::kFail}, {"warn", Missing::kWarn}},
                       "What to do when a kept record names one that is gone");
  }

  template <class Choice>
  static void AddChoice(CLI::App* app, const char* name, Choice& chosen, const std::map<std::string, Choice>& choices,
                        const char* description) {
    app->add_option_function<std::string>(
           name, [&chosen, choices](const std::string& text) { chosen = choices.at(text); }, description)
        ->check(CLI::IsMember(choices));
  }

  void DeclareAdminCommands() {
    auto* transfer = table_.Add("transfer-leader", "Transfer leadership to another voter", TransferLeaderCommand{});
    table_.AddVia(transfer, kAdminDefault);
    transfer->app->add_option("--to", transfer->command.to, "Id of the next leader")->transform(usage::Decimal());
    table_.AddVia(table_.Add("trigger-snapshot", "Take a snapshot now", TriggerSnapshotCommand{}),
                  kSnapshotAdminDefault);
    table_.AddVia(table_.Add("confirm-move", "State that the old process that a node waits for is gone for good",
                             ConfirmMoveCommand{}),
                  kAdminDefault);
    auto* feature = table_.Add("set-feature", "Switch a feature on or off", SetFeatureCommand{});
    table_.AddVia(feature, kAdminDefault);
    feature->app->add_option("--feature", feature->command.feature, "Name of the feature")->required()->check(TextOnly);
    feature->app
        ->add_option_function<std::string>(
            "--enable", [feature](const std::string& text) { feature->command.enable = text == "true"; },
            "true or false")
        ->required()
        ->check(CLI::IsMember({"true", "false"}));
    table_.AddVia(table_.Add("list-features", "Print the features and which are on", ListFeaturesCommand{}),
                  kAdminDefault);
    table_.AddVia(table_.Add("metrics", "Print the metrics of a node", MetricsCommand{}), kAdminDefault);
    auto* top =
        table_.Add("top", "Show the cluster's busiest calls, keys and clients of the last minute", TopCommand{});
    table_.AddVia(top, kAdminDefault);
    top->app->add_flag("--once", top->command.once, "Print one report, also in a terminal");
    auto* sizes = table_.Add("sizes", "Print which tables, databases and tenants take the space", SizesCommand{});
    table_.AddGrpcAddress(sizes);
    AddSourcePoint(sizes->app, sizes->command.from, context_.archive, "$TMPDIR or /var/tmp")
        ->excludes("--grpc-api-address");
    AddBackupFile(sizes->app, sizes->command.from);
    auto* bug = table_.Add("bug-report", "Collect versions, settings, metrics and logs of all members into one file",
                           BugReportCommand{});
    bug->app->add_option("FILE", bug->command.file, "New file to write [default: databend-meta-report-TIME.json]");
    table_.AddVia(bug);
  }

  void DeclareTools() {
    auto* bench = table_.Add("bench-client-num-conn", "Open many connections and keep them", BenchConnectionsCommand{});
    table_.AddGrpcAddress(bench);
    bench->app->add_option("--num", bench->command.count, "How many connections")
        ->transform(usage::Decimal())
        ->capture_default_str();
    auto* lua = table_.Add("lua", "Run Lua scripts; standard input when none is named", LuaCommand{});
    auto* file = AddRepeatable(lua->app->add_option("--file"), "Script file to run; repeatable");
    auto* script = AddRepeatable(table_.AllowEmpty(lua->app->add_option("--script")),
                                 "Lua code to run; repeatable, in order with --file");
    lua->app->callback([lua, file, script] { lua->command.sources = SourcesInOrder(*lua->app, file, script); });
    auto* dump = table_.Add("dump-raft-log-wal", "Print the Raft log of a stopped node", DumpLogCommand{});
    dump->app->add_option("--raft-dir", dump->command.raft_dir, "Data directory of a stopped node")->required();
    dump->app->add_flag("-V,--decode-values", dump->command.decode_values, "Also print the values that are written");
    dump->app->add_flag("-R,--raw", dump->command.raw, "Also print the bytes of the values that are written");
    CommandTable::AddOutput(dump);
  }

  // What the options of `lua` named, in the order of the command line.
  static std::vector<LuaCommand::Source> SourcesInOrder(const CLI::App& app, const CLI::Option* file,
                                                        const CLI::Option* script) {
    std::vector<LuaCommand::Source> sources;
    std::map<const CLI::Option*, std::size_t> taken;
    for (const CLI::Option* option : app.parse_order()) {
      if (option != file && option != script) continue;
      const auto& values = option->results();
      const std::size_t next = taken[option]++;
      if (next < values.size()) sources.push_back({option == file, values[next]});
    }
    return sources;
  }

  static CLI::Option* AddRepeatable(CLI::Option* option, const char* description) {
    option->description(description);
    return option->expected(1)->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  }

  static void AddPeers(CLI::Option* option) {
    AddRepeatable(option, "Member of the new cluster, <id>=<host>:<port>; repeatable")->check(TextOnly);
  }

  std::expected<Command, Message> FlagOnlyForm(const std::optional<std::string>& env_address) {
    if (global_.do_export) {
      if (env_address == "" && !table_.names_address() && !global_.raft_dir)
        return std::unexpected(UsageError("METASRV_GRPC_API_ADDRESS is empty; name a node in it, or unset it"));
      const std::string fallback = env_address.value_or(context_.endpoints.empty() ? kGrpcDefault : context_.endpoints);
      return ExportCommand{table_.global_address().value_or(fallback), global_.raft_dir, global_.chunk_size, global_.db,
                           global_.id};
    }
    if (!global_.do_import) return std::unexpected(Message{0, app_.help()});
    if (!global_.raft_dir) return std::unexpected(UsageError("--raft-dir is required"));
    return ImportCommand{*global_.raft_dir, global_.db, global_.initial_cluster, global_.id};
  }

  Message UsageError(const std::string& why) const { return {2, "error: " + why + "\n\n" + ShortUsage(app_)}; }

  CLI::App app_;
  const client::Context& context_;
  const usage::HelpAs help_as_{app_, kExitStatuses};
  CommandTable table_{app_, context_};
  GlobalOptions global_;
};

// "help [x]" as "[x] --help", and with the marks of empty values.
std::vector<std::string> Normalize(std::vector<std::string> arguments) {
  if (!arguments.empty() && arguments.front() == "help") {
    arguments.erase(arguments.begin());
    arguments.emplace_back("--help");
  }
  return usage::EmptyValues::Marked(std::move(arguments));
}

}  // namespace

std::optional<std::string> ContextFileIn(std::vector<std::string> arguments) {
  const client::Context none;
  Parser parser(none);
  static_cast<void>(parser.Parse(Normalize(std::move(arguments)), std::nullopt));
  return parser.ContextFile();
}

std::expected<Invocation, Message> ParseCommandLine(std::vector<std::string> arguments,
                                                    const std::optional<std::string>& address_from_environment,
                                                    const client::Context& context) {
  return Parser(context).Parse(Normalize(std::move(arguments)), address_from_environment);
}

}  // namespace metasrv::ctl
