#include "ctl/cli/command_line.h"

#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "tests/ctl/command_examples.h"

namespace metasrv::ctl {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;

template <class T>
T Parsed(std::vector<std::string> arguments, const std::optional<std::string>& environment = std::nullopt,
         const client::Context& context = {}) {
  const auto command = ParseCommandLine(std::move(arguments), environment, context);
  if (!command) {
    ADD_FAILURE() << command.error().text;
    return {};
  }
  EXPECT_TRUE(std::holds_alternative<T>(command->command));
  return std::get<T>(command->command);
}

Message Refused(std::vector<std::string> arguments) {
  const auto command = ParseCommandLine(std::move(arguments), std::nullopt);
  EXPECT_FALSE(command.has_value());
  return command ? Message{-1, ""} : command.error();
}

TEST(CommandLine, EverySubcommandHasTheDefaultsOfTheSpecification) {
  EXPECT_EQ("127.0.0.1:9191", Parsed<StatusCommand>({"status"}).grpc_address);
  EXPECT_EQ("127.0.0.1:9191", Parsed<MemberListCommand>({"member-list"}).grpc_address);
  EXPECT_THAT(Parsed<TransferLeaderCommand>({"transfer-leader"}).via.endpoints,
              ElementsAre(Address{.admin = "127.0.0.1:28002"}));
  EXPECT_THAT(Parsed<TriggerSnapshotCommand>({"trigger-snapshot"}).via.endpoints,
              ElementsAre(Address{.admin = "127.0.0.1:28101"}));
  EXPECT_THAT(Parsed<ConfirmMoveCommand>({"confirm-move"}).via.endpoints,
              ElementsAre(Address{.admin = "127.0.0.1:28002"}));
  EXPECT_THAT(Parsed<ListFeaturesCommand>({"list-features"}).via.endpoints,
              ElementsAre(Address{.admin = "127.0.0.1:28002"}));
  EXPECT_THAT(Parsed<MetricsCommand>({"metrics"}).via.endpoints, ElementsAre(Address{.admin = "127.0.0.1:28002"}));
  EXPECT_EQ(10'000U, Parsed<BenchConnectionsCommand>({"bench-client-num-conn"}).count);
  EXPECT_TRUE(Parsed<LuaCommand>({"lua"}).sources.empty());
  const auto dump = Parsed<DumpLogCommand>({"dump-raft-log-wal", "--raft-dir", "d"});
  EXPECT_FALSE(dump.decode_values || dump.raw);
  const auto backup = Parsed<ExportCommand>({"export"});
  EXPECT_EQ("127.0.0.1:9191", backup.grpc_address);
  EXPECT_EQ("", backup.db);
  EXPECT_EQ(0U, backup.id);
  EXPECT_FALSE(backup.raft_dir || backup.chunk_size);
}

TEST(CommandLine, ASnapshotFallsBackToTheDefaultPortOfANodeOnlyWithoutAnyAddress) {
  EXPECT_EQ(Address{.admin = "127.0.0.1:28002"}, Parsed<TriggerSnapshotCommand>({"trigger-snapshot"}).fallback);
  EXPECT_FALSE(Parsed<TriggerSnapshotCommand>({"trigger-snapshot", "--admin-api-address", "127.0.0.1:28101"}).fallback);
  EXPECT_FALSE(Parsed<TriggerSnapshotCommand>({"trigger-snapshot"}, {}, {.endpoints = "a:1"}).fallback);
}

TEST(CommandLine, ValuesComeAfterASpaceOrAnEqualsSign) {
  EXPECT_EQ("a=b", Parsed<GetCommand>({"get", "--key", "a=b"}).key);
  EXPECT_EQ("a=b", Parsed<GetCommand>({"get", "--key=a=b"}).key);
  EXPECT_EQ("--x", Parsed<UpsertCommand>({"upsert", "--key", "k", "--value=--x"}).value);
  EXPECT_EQ("--x=y", Parsed<UpsertCommand>({"upsert", "--key", "k", "--value", "--x=y"}).value);
  EXPECT_EQ("--x=y", Parsed<UpsertCommand>({"upsert", "--key", "k", "--value=--x=y"}).value);
}

TEST(CommandLine, NumbersAreDecimalWhateverZerosTheyBeginWith) {
  EXPECT_EQ(10U, Parsed<ImportCommand>({"import", "--raft-dir", "d", "--id", "010"}).id);
  EXPECT_EQ(8U, Parsed<ImportCommand>({"--import", "--raft-dir", "d", "--id", "08"}).id);
  EXPECT_EQ(10U, Parsed<ExportCommand>({"export", "--id", "010"}).id);
  EXPECT_EQ(10U, Parsed<ExportCommand>({"export", "--chunk-size", "010"}).chunk_size);
  EXPECT_EQ(10U, Parsed<ExportCommand>({"--export", "--export-chunk-size", "010"}).chunk_size);
  EXPECT_EQ(8U, Parsed<TransferLeaderCommand>({"transfer-leader", "--to", "08"}).to);
  EXPECT_EQ(10U, Parsed<KeysLayoutCommand>({"keys-layout", "--depth", "010"}).depth);
  EXPECT_EQ(10U, Parsed<BenchConnectionsCommand>({"bench-client-num-conn", "--num", "010"}).count);
  EXPECT_EQ(UINT64_MAX, Parsed<ExportCommand>({"export", "--id", "18446744073709551615"}).id);
}

TEST(CommandLine, EmptyValuesAreValid) {
  EXPECT_EQ("", Parsed<GetCommand>({"get", "--key", ""}).key);
  EXPECT_EQ("", Parsed<GetCommand>({"get", "--key="}).key);
  EXPECT_EQ("", Parsed<ExportCommand>({"export", "--db=", "--id=3"}).db);
  EXPECT_EQ("", Parsed<WatchCommand>({"watch", "--prefix", ""}).prefix);
}

TEST(CommandLine, ImportCollectsEveryInitialClusterMember) {
  const auto import = Parsed<ImportCommand>(
      {"import", "--raft-dir", "d", "--db", "f", "--id=2", "--initial-cluster", "1=a:1", "--initial-cluster=2=b:2"});
  EXPECT_EQ("d", import.raft_dir);
  EXPECT_EQ("f", import.db);
  EXPECT_EQ(2U, import.id);
  EXPECT_THAT(import.initial_cluster, ElementsAre("1=a:1", "2=b:2"));
}

TEST(CommandLine, LuaKeepsTheOrderOfFilesAndScripts) {
  const auto lua = Parsed<LuaCommand>({"lua", "--script", "a", "--file=b.lua", "--file", "c.lua", "--script=d=1"});
  std::string order;
  for (const auto& source : lua.sources) order += (source.is_file ? " file:" : " script:") + source.text;
  EXPECT_EQ(" script:a file:b.lua file:c.lua script:d=1", order);
}

TEST(CommandLine, WhatIsStoredAsTextIsTextAndValuesAreAnyBytes) {
  const std::vector<std::vector<std::string>> commands = {
      {"get", "--key"},
      {"upsert", "--value", "v", "--key"},
      {"watch", "--prefix"},
      {"set-feature", "--enable", "true", "--feature"},
      {"restore", "--raft-dir-root", "d", "--initial-cluster"},
      {"import", "--raft-dir", "d", "--initial-cluster"},
      {"--import", "--raft-dir", "d", "--initial-cluster"},
  };
  for (auto arguments : commands) {
    const std::string flag = arguments.back();
    arguments.emplace_back("m\xfcller");
    const Message refusal = Refused(arguments);
    EXPECT_EQ(2, refusal.exit_code) << arguments.front();
    EXPECT_THAT(refusal.text, StartsWith("error: " + flag + ": this is not UTF-8"));
  }
  EXPECT_EQ("m\xfcller", Parsed<UpsertCommand>({"upsert", "--key", "k", "--value", "m\xfcller"}).value);
}

TEST(CommandLine, OnlyTheLogDumpHasShortOptions) {
  const auto dump = Parsed<DumpLogCommand>({"dump-raft-log-wal", "-V", "--raft-dir=d", "-R"});
  EXPECT_TRUE(dump.decode_values && dump.raw);
  const auto both = Parsed<DumpLogCommand>({"dump-raft-log-wal", "-RV", "--raft-dir=d"});
  EXPECT_TRUE(both.decode_values && both.raw);
}

TEST(CommandLine, RestoreCollectsTheMembersAndTheirDirectories) {
  const auto some = Parsed<RestoreCommand>({"restore", "--db", "f", "--initial-cluster", "1=a:1",
                                            "--initial-cluster=2=b:2", "--raft-dir", "1=./x", "--raft-dir=2=./y=z"});
  EXPECT_EQ("f", some.db);
  EXPECT_THAT(some.initial_cluster, ElementsAre("1=a:1", "2=b:2"));
  EXPECT_THAT(some.raft_dirs, ElementsAre("1=./x", "2=./y=z"));
  EXPECT_EQ(std::nullopt, some.raft_dir_root);
  EXPECT_FALSE(some.overwrite);
  const auto all =
      Parsed<RestoreCommand>({"restore", "--initial-cluster", "1=a:1", "--raft-dir-root", "d", "--overwrite"});
  EXPECT_EQ("d", all.raft_dir_root);
  EXPECT_TRUE(all.overwrite);
}

TEST(CommandLine, VerifyTakesAFileAndAStateHash) {
  EXPECT_EQ("", Parsed<VerifyCommand>({"verify"}).db);
  const auto verify = Parsed<VerifyCommand>({"verify", "--db", "f", "--state-hash", "0123"});
  EXPECT_EQ("f", verify.db);
  EXPECT_EQ("0123", verify.state_hash);
}

TEST(CommandLine, WrongUsageEndsWithCodeTwoAndSaysWhy) {
  for (const std::vector<std::string>& arguments : std::vector<std::vector<std::string>>{
           {"frobnicate"},
           {"stat"},
           {"help", "stat"},
           {"status", "--frobnicate"},
           {"status", "extra"},
           {"get"},
           {"get", "--ke", "x"},
           {"get", "--key", "a", "--key", "b"},
           {"upsert", "--key", "k"},
           {"watch"},
           {"import", "--db", "f"},
           {"restore", "--db", "f", "--raft-dir-root", "d"},
           {"restore", "--initial-cluster", "1=a:1"},
           {"restore", "--initial-cluster", "1=a:1", "--raft-dir", "1=d", "--raft-dir-root", "d"},
           {"--import"},
           {"export", "--id", "x"},
           {"export", "--id", "-1"},
           {"export", "--id", "0x10"},
           {"export", "--id", "18446744073709551616"},
           {"keys-layout", "--depth", "4294967296"},
           {"transfer-leader", "--to", "leader"},
           {"set-feature", "--feature", "dummy", "--enable", "yes"},
           {"status", "--raft-dir", "d"},
           {"dump-raft-log-wal"},
           {"lua", "script.lua"},
           {"lua", "--script"},
           {"bench-client-num-conn", "--num", "many"},
           {"member-list", "--admin-api-address", "h:1"},
           {"get", "status", "--key", "k"}}) {
    const auto message = Refused(arguments);
    EXPECT_EQ(2, message.exit_code) << testing::PrintToString(arguments);
    EXPECT_THAT(message.text, StartsWith("error: ")) << testing::PrintToString(arguments);
    EXPECT_THAT(message.text, HasSubstr("Usage:"));
  }
}

TEST(CommandLine, HelpNamesEveryLongOption) {
  for (const std::vector<std::string>& arguments :
       std::vector<std::vector<std::string>>{{"import", "--help"}, {"import", "-h"}, {"help", "import"}}) {
    const auto help = Refused(arguments);
    EXPECT_EQ(0, help.exit_code);
    for (const char* text : {"Usage:", "--raft-dir", "--db", "--initial-cluster", "--id", "--help"}) {
      EXPECT_THAT(help.text, HasSubstr(text));
    }
  }
  EXPECT_THAT(Refused({"status", "--help"}).text, HasSubstr("--grpc-api-address"));
}

TEST(CommandLine, NothingToDoPrintsTheTopLevelHelp) {
  const auto help = Refused({});
  EXPECT_EQ(0, help.exit_code);
  for (const char* text : {"Usage:", "status", "export", "import", "--raft-dir", "--export-chunk-size", "--version"}) {
    EXPECT_THAT(help.text, HasSubstr(text));
  }
}

TEST(CommandLine, VersionIsOneLine) {
  const auto version = Refused({"-V"});
  EXPECT_EQ(0, version.exit_code);
  EXPECT_THAT(version.text, testing::MatchesRegex("databend-metactl v[^\n]+\n"));
  EXPECT_EQ(version.text, Refused({"--version"}).text);
}

TEST(CommandLine, TheFlagOnlyFormStillExportsAndImports) {
  const auto backup =
      Parsed<ExportCommand>({"--export", "--grpc-api-address", "h:1", "--db", "f", "--export-chunk-size", "7"});
  EXPECT_EQ("h:1", backup.grpc_address);
  EXPECT_EQ("f", backup.db);
  EXPECT_EQ(7U, backup.chunk_size);
  EXPECT_EQ("d", Parsed<ExportCommand>({"--export", "--import", "--raft-dir", "d"}).raft_dir);
  const auto import = Parsed<ImportCommand>({"--import", "--raft-dir", "d", "--id", "4", "--initial-cluster", "4=h:1"});
  EXPECT_EQ("d", import.raft_dir);
  EXPECT_THAT(import.initial_cluster, ElementsAre("4=h:1"));
}

TEST(CommandLine, AGlobalAddressServesTheSubcommandButTheEnvironmentDoesNot) {
  EXPECT_EQ("0.0.0.0:9191", Parsed<StatusCommand>({"--grpc-api-address", "0.0.0.0:9191", "status"}).grpc_address);
  EXPECT_EQ("127.0.0.1:9191", Parsed<StatusCommand>({"status"}, "env:1").grpc_address);
  EXPECT_EQ("env:1", Parsed<ExportCommand>({"--export"}, "env:1").grpc_address);
}

TEST(CommandLine, TheCommandsOfBackupAreNotThoseOfTheSameName) {
  EXPECT_EQ("file:///a", Parsed<BackupStatusCommand>({"backup", "status", "file:///a"}).from.url);
  EXPECT_THAT(Parsed<BackupVerifyCommand>({"backup", "verify", "--key-file", "k", "--key-file", "l", "file:///a"})
                  .from.key_files,
              testing::ElementsAre("k", "l"));
  EXPECT_EQ(2, Refused({"backup", "prune", "file:///a", "--apply"}).exit_code);
  EXPECT_EQ(2, Refused({"backup"}).exit_code);
  EXPECT_THAT(Refused({"backup", "status"}).text, StartsWith("error: URL is required"));
  EXPECT_THAT(Refused({"help", "backup", "verify"}).text, HasSubstr("--temp-dir"));
}

TEST(CommandLine, EveryCommandIsInTheHelpWithAnExampleThatParses) {
  const std::string overview = Refused({"--help"}).text;
  for (const auto& [name, example] : CommandExamples()) {
    EXPECT_THAT(overview, HasSubstr("\n  " + name.front() + " "));
    const auto parsed = ParseCommandLine(example, std::nullopt);
    EXPECT_TRUE(parsed.has_value() && parsed->warnings.empty()) << absl::StrJoin(example, " ");
  }
}

// Returns the kind of a command, and those of its texts that operands or repeatable options fill.
std::string OperandsOf(const Command& command) {
  std::string text = std::to_string(command.index());
  const auto add = [&text](const auto& value) { text += " " + testing::PrintToString(value); };
  const auto visit = [&add](const auto& one) {
    if constexpr (requires { one.key; }) add(one.key);
    if constexpr (requires { one.value; }) add(one.value);
    if constexpr (requires { one.prefix; }) add(one.prefix);
    if constexpr (requires { one.hosts; }) add(one.hosts);
    if constexpr (requires { one.member; }) add(one.member);
    if constexpr (requires { one.member_files; }) add(one.member_files);
    if constexpr (requires { one.entries; }) add(one.entries);
    if constexpr (requires { one.file; }) add(one.file);
    if constexpr (requires { one.config_file; }) add(one.config_file);
    if constexpr (requires { one.from.url; }) add(one.from.url);
    if constexpr (requires { one.sources; }) {
      for (const auto& source : one.sources) add(source.text);
    }
  };
  std::visit(visit, command);
  return text;
}

TEST(CommandLine, EveryCommandTakesTheGlobalOptionsAnywhereAndNoneForItsOwn) {
  const Words global = absl::StrSplit(
      "--user u --password-file p --grpc-tls-ca-cert c --grpc-tls-domain-name d --admin-token-file t "
      "--admin-tls-ca-cert ac --admin-tls-domain-name=ad --log-level info -c context",
      ' ');
  for (const auto& [name, example] : CommandExamples()) {
    const std::string operands = OperandsOf(ParseCommandLine(example, std::nullopt).value().command);
    for (const std::size_t place : std::set<std::size_t>{0, 1, name.size(), example.size()}) {
      Words arguments = example;
      arguments.insert(arguments.begin() + static_cast<std::ptrdiff_t>(place), global.begin(), global.end());
      SCOPED_TRACE(absl::StrJoin(arguments, " "));
      const auto parsed = ParseCommandLine(arguments, std::nullopt);
      ASSERT_TRUE(parsed.has_value()) << parsed.error().text;
      const client::AccessFlags& access = parsed->access;
      EXPECT_THAT((std::vector{access.user, access.password_file, access.tls_ca, access.tls_domain,
                               access.admin_token_file, access.admin_tls_ca, access.admin_tls_domain}),
                  ElementsAre("u", "p", "c", "d", "t", "ac", "ad"));
      EXPECT_EQ(operands, OperandsOf(parsed->command));
      EXPECT_THAT(parsed->warnings, ElementsAre(StartsWith("--log-level has no effect")));
      EXPECT_EQ("context", ContextFileIn(arguments));
    }
  }
}

TEST(CommandLine, AnAddressThatACommandCannotUseGetsAWarningWhereverItStands) {
  for (const Words& arguments : {Words{"lua", "--grpc-api-address", "h:1"}, Words{"--endpoints", "h:1", "lua"}}) {
    EXPECT_THAT(ParseCommandLine(arguments, std::nullopt).value().warnings,
                ElementsAre(StartsWith("--grpc-api-address has no effect on `lua`")));
    EXPECT_TRUE(Parsed<LuaCommand>(arguments).sources.empty());
  }
  EXPECT_EQ("h:1", Parsed<KvListCommand>({"kv", "--endpoints", "h:1", "list"}).grpc_address);
}

TEST(CommandLine, TheHelpOfACommandListsOnlyTheGlobalOptionsThatItUses) {
  EXPECT_THAT(Refused({"metrics", "--help"}).text, HasSubstr("--admin-token-file"));
  EXPECT_THAT(Refused({"import", "--help"}).text, testing::Not(HasSubstr("--admin-token-file")));
}

TEST(CommandLine, AMisspeltCommandOrOptionGetsASuggestion) {
  EXPECT_THAT(Refused({"stauts"}).text, HasSubstr("Did you mean 'status'?"));
  EXPECT_THAT(Refused({"put", "k", "v"}).text, HasSubstr("Did you mean 'kv put'?"));
  EXPECT_THAT(Refused({"member", "lsit"}).text, HasSubstr("Did you mean 'list'?"));
  EXPECT_THAT(Refused({"kv", "list", "--limt=3"}).text, HasSubstr("Did you mean '--limit'?"));
  EXPECT_THAT(Refused({"xyzzy"}).text, testing::Not(HasSubstr("Did you mean")));
}

TEST(CommandLine, AContextSuppliesWhatNoFlagNames) {
  const client::Context context{
      .endpoints = "a:1,b:1", .access = {.tls_ca = "ca"}, .archive = "/a", .key_files = {"k"}};
  EXPECT_EQ("a:1,b:1", Parsed<StatusCommand>({"status"}, {}, context).grpc_address);
  EXPECT_EQ("c:1", Parsed<StatusCommand>({"status", "--endpoints", "c:1"}, {}, context).grpc_address);
  EXPECT_EQ(GrpcAddresses("a:1,b:1"), Parsed<MetricsCommand>({"metrics"}, {}, context).via.endpoints);
  EXPECT_EQ(GrpcAddresses("c:2"), Parsed<MetricsCommand>({"metrics", "--endpoints", "c:2"}, {}, context).via.endpoints);
  EXPECT_THAT(Parsed<BackupVerifyCommand>({"backup", "verify"}, {}, context).from.key_files, ElementsAre("k"));
  EXPECT_THAT(Parsed<BackupVerifyCommand>({"backup", "verify", "/other"}, {}, context).from.key_files, ElementsAre());
  EXPECT_EQ("/a", Parsed<ExportCommand>({"export", "--from", "--to-index", "7"}, {}, context).from.url);
  EXPECT_EQ("", Parsed<ExportCommand>({"export"}, {}, context).from.url);
  EXPECT_EQ("", Parsed<HistoryCommand>({"history", "k", "--db", "f"}, {}, context).source.cluster_address);
  EXPECT_FALSE(ParseCommandLine({"confirm-move"}, {}, context).has_value());
  EXPECT_EQ("f", ContextFileIn({"backup", "status", "-c", "f"}));
  EXPECT_EQ(std::nullopt, ContextFileIn({"kv", "put", "k", "--", "-c"}));
}

TEST(CommandLine, ANamedAddressReplacesTheContextWhereverItStands) {
  const client::Context context{.endpoints = "prod:1", .admin_address = "prod:2", .archive = "/prod"};
  const auto via = Parsed<TransferLeaderCommand>({"--endpoints", "test:1", "transfer-leader"}, {}, context).via;
  EXPECT_EQ(GrpcAddresses("test:1"), via.endpoints);
  EXPECT_EQ(GrpcAddresses("prod:1"), via.others);
  EXPECT_EQ(GrpcAddresses("test:1"),
            Parsed<ListMembersCommand>({"--endpoints", "test:1", "member", "list"}, {}, context).via.endpoints);
  for (const std::vector<std::string>& arguments :
       std::vector<std::vector<std::string>>{{"kv", "delete", "k", "--endpoints", ""},
                                             {"kv", "delete", "k", "--endpoints=, "},
                                             {"--endpoints", "", "delete", "--key", "k"},
                                             {"member", "remove", "1", "--admin-api-address", ""},
                                             {"trigger-snapshot", "--endpoints="},
                                             {"confirm-move", "--endpoints", "a:1,b:1"},
                                             {"--endpoints", "test:1", "backup", "prune", "--keep", "1d"},
                                             {"backup", "prune", "--keep", "1d", "--endpoints", "test:1"}}) {
    EXPECT_FALSE(ParseCommandLine(arguments, {}, context).has_value()) << testing::PrintToString(arguments);
  }
}

TEST(CommandLine, AUsageErrorHasAFewLinesAndTheSuggestionComesSecond) {
  EXPECT_EQ(
      "error: unrecognized subcommand 'lsit'\nDid you mean 'list'?\n\nUsage: databend-metactl member [OPTIONS] "
      "SUBCOMMAND\nFor more information, try 'databend-metactl member --help'.\n",
      Refused({"member", "lsit"}).text);
  EXPECT_THAT(Refused({"kv"}).text, HasSubstr("The commands are: get, put, list, delete, watch"));
}

TEST(CommandLine, APointOfAnArchiveIsNeverIgnoredOrAmbiguous) {
  EXPECT_EQ(7U, Parsed<ExportCommand>({"export", "--from", "u", "--to-index", "7"}).from.to_index);
  EXPECT_THAT(Refused({"export", "--to-time", "now"}).text, StartsWith("error: --to-time requires --from"));
  EXPECT_EQ(2, Refused({"export", "--from", ""}).exit_code);
  EXPECT_EQ(2, Refused({"export", "--from", "u", "--to-time", ""}).exit_code);
  EXPECT_EQ(2, Refused({"export", "--from", "u", "--to-index", ""}).exit_code);
  EXPECT_EQ(2, Refused({"export", "--from", "u", "--to-time", "now", "--to-index", "7"}).exit_code);
  EXPECT_EQ(2, Refused({"export", "--from", "u", "--raft-dir", "d"}).exit_code);
  EXPECT_THAT(Refused({"restore", "--from", "u", "--db", "f", "--initial-cluster", "1=a:1", "--raft-dir", "1=d"}).text,
              StartsWith("error: --db excludes --from"));
}

}  // namespace
}  // namespace metasrv::ctl
