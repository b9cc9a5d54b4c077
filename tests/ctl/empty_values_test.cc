// An empty option, operand or variable selects nothing else.

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "ctl/cli/command_line.h"
#include "ctl/cli/context_file.h"
#include "ctl/cli/run.h"
#include "io/files.h"
#include "tests/ctl/command_examples.h"
#include "tests/ctl/test_terminal.h"
#include "tests/ctl/tool_backends.h"

namespace metasrv::ctl {
namespace {

using ::testing::HasSubstr;

// With a context, most options have something else to select.
std::expected<Invocation, Message> ParseWithContext(const Words& arguments) {
  return ParseCommandLine(arguments, "env:1", {.endpoints = "context:1", .archive = "/archive"});
}

std::string UsageErrorOf(const Words& arguments) { return ParseWithContext(arguments).error_or(Message()).text; }

// Returns the long options in the help of `command`, flags included.
std::set<std::string> OptionsOf(Words command) {
  command.emplace_back("--help");
  std::set<std::string> options;
  for (const std::string& line : Words(absl::StrSplit(UsageErrorOf(command), '\n'))) {
    const std::size_t start = line.find_first_not_of(' ');
    if (start == std::string::npos || start > 4 || line[start] != '-') continue;
    for (const std::string& name : Words(absl::StrSplit(line.substr(start, line.find(' ', start) - start), ',')))
      if (name.starts_with("--")) options.insert(name);
  }
  return options;
}

TEST(EmptyValue, IsRefusedByEveryOptionOfEveryCommandUnlessItMeansWhatItSays) {
  const std::set<std::string> everywhere = {"--help", "--log-level", "--admin-token-file", "--admin-tls-ca-cert",
                                            "--admin-tls-domain-name"};
  std::map<Words, Words> commands = CommandExamples();
  commands[{}] = {};
  Words allowed;
  int refused = 0;
  for (const auto& [command, example] : commands) {
    for (const std::string& option : OptionsOf(command)) {
      if (everywhere.contains(option)) continue;
      Words arguments = command;
      arguments.push_back(option + "=");
      const bool is_refused = UsageErrorOf(arguments).contains(": the value is empty\n");
      refused += is_refused ? 1 : 0;
      if (!is_refused) allowed.push_back(absl::StrJoin(arguments, " "));
    }
  }
  EXPECT_GT(refused, 400);
  EXPECT_THAT(allowed, testing::UnorderedElementsAre(
                           "--db=", "export --db=", "import --db=", "restore --db=", "verify --db=",
                           "filter-tenant --input=", "filter-tenant --output=", "filter-tenant --tenant=", "get --key=",
                           "delete --key=", "upsert --key=", "upsert --value=", "list --prefix=", "watch --prefix=",
                           "history --key=", "history --prefix=", "diff --prefix=", "lua --script="));
}

TEST(EmptyValue, IsRefusedWhereAnOptionNeedsNoValue) {
  const Words restore = {"restore", "--initial-cluster", "1=a:1", "--raft-dir", "1=d"};
  for (const char* option : {"--from", "--bump-seq", "--members"}) {
    Words arguments = restore;
    arguments.insert(arguments.end(), {option, ""});
    EXPECT_THAT(UsageErrorOf(arguments), HasSubstr(std::string(option) + ": the value is empty"));
  }
  EXPECT_THAT(UsageErrorOf({"export", "--from", "", "--to-time", "1h ago"}), HasSubstr("--from: the value is empty"));
  EXPECT_EQ(std::get<ExportCommand>(ParseWithContext({"export", "--from"}).value().command).from.url, "/archive");
}

TEST(EmptyValue, IsNoOperandButAKeyAPrefixOrAValue) {
  Words allowed;
  for (const auto& [command, example] : CommandExamples()) {
    Words arguments = command;
    arguments.emplace_back();
    const auto parsed = ParseWithContext(arguments);
    EXPECT_TRUE(parsed || parsed.error().text.contains("empty") || parsed.error().text.contains("equire"))
        << parsed.error().text;
    if (parsed) allowed.push_back(absl::StrJoin(command, " "));
  }
  EXPECT_THAT(allowed,
              testing::UnorderedElementsAre("kv get", "kv put", "kv list", "kv delete", "kv watch", "history"));
  EXPECT_THAT(UsageErrorOf({"backup", "prune", "", "--keep", "1d"}), HasSubstr("URL: the value is empty"));
  EXPECT_THAT(UsageErrorOf({"", "status"}), HasSubstr("empty"));
}

TEST(EmptyValue, ThatIsAllowedIsNoAbsentOne) {
  EXPECT_EQ(std::get<KvPutCommand>(ParseWithContext({"kv", "put", "k", ""}).value().command).value, "");
  EXPECT_EQ(std::get<HistoryCommand>(ParseWithContext({"history", ""}).value().command).key, "");
  EXPECT_EQ(std::get<KvPutCommand>(ParseWithContext({"kv", "put", "k", "--", "--a="}).value().command).value, "--a=");
  EXPECT_EQ(ContextFileIn({"status", "-c", ""}), std::nullopt);
}

// The user has a default context.
class EmptyVariable : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(io::CreateDirectories(tool_.files, "/home/.config/databend-metactl"));
    ASSERT_TRUE(io::ReplaceFile(tool_.files, "/home/.config/databend-metactl/context.toml",
                                "endpoints = ['a:1']\narchive = '/archive'\nkey_files = ['/key']\n"));
  }

  client::Context ContextWith(const std::string& variable) {
    return LoadContext(std::nullopt, {{{"HOME", "/home"}, {variable, ""}}}, tool_.files).value();
  }

  // The password file is missing, so a command that passes the check of the variables stops before it calls a node.
  std::string ErrorOf(Words arguments, const Environment& environment) {
    TestTerminal console(tool_.files);
    arguments.insert(arguments.end(), {"--password-file", "/dev/null/missing"});
    EXPECT_NE(ctl::Run(arguments, environment, tool_.backends, console.terminal), 0);
    return console.err.str();
  }

  ToolBackends tool_;
};

TEST_F(EmptyVariable, SelectsNeitherTheDefaultContextNorItsArchiveAndDropsNoKey) {
  EXPECT_EQ(ContextWith("METACTL_CONTEXT").file, "");
  EXPECT_EQ(ContextWith("METACTL_ARCHIVE").archive, "");
  EXPECT_THAT(ContextWith("METACTL_KEY_FILE").key_files, ::testing::ElementsAre("/key"));
}

TEST_F(EmptyVariable, StopsOnlyACommandThatWouldTakeAnotherAddress) {
  for (const std::string variable : {"METACTL_CONTEXT", "METACTL_ENDPOINTS", "METASRV_GRPC_API_ADDRESS"}) {
    for (const char* home : {"/home", "/nowhere"}) {
      const Environment environment{{{"HOME", home}, {variable, ""}}};
      EXPECT_THAT(ErrorOf({"--export"}, environment), HasSubstr(variable + " is empty"));
      EXPECT_THAT(ErrorOf({"--export", "--endpoints", "b:1"}, environment), HasSubstr("failed to read gRPC"));
      EXPECT_THAT(ErrorOf({"lua"}, environment), HasSubstr("failed to read gRPC"));
      EXPECT_THAT(ErrorOf({"verify"}, environment), ::testing::Not(HasSubstr(variable)));
    }
  }
  EXPECT_THAT(ErrorOf({"kv", "delete", "k"}, {{{"METACTL_CONTEXT", ""}}}), HasSubstr("METACTL_CONTEXT is empty"));
  EXPECT_THAT(ErrorOf({"status"}, {{{"METACTL_CONTEXT", ""}, {"METACTL_ENDPOINTS", "b:1"}}}),
              HasSubstr("failed to read gRPC"));
}

}  // namespace
}  // namespace metasrv::ctl
