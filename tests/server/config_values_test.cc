// Tests the validation of configuration values and the normalization of addresses.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <map>

#include "config/config.h"
#include "config/site.h"

namespace metasrv::config {
namespace {

using Flags = std::vector<FlagValue>;

std::expected<Config, std::string> Load(Flags flags, const std::map<std::string, std::string>& variables = {}) {
  CommandLine command_line;
  command_line.flags = std::move(flags);
  return LoadConfig(command_line, variables);
}

std::string Refusal(Flags flags, const std::map<std::string, std::string>& variables = {}) {
  const auto config = Load(std::move(flags), variables);
  if (!config) return config.error();
  const auto valid = ValidateForPeers(*config);
  return valid ? "accepted" : valid.error();
}

// Loads a configuration, and expects exactly one warning about a corrected value, which must name `key`.
Config Repaired(const std::string& key, Flags flags, const std::map<std::string, std::string>& variables = {}) {
  const Config config = Load(std::move(flags), variables).value();
  EXPECT_THAT(config.value_warnings, testing::ElementsAre(testing::StartsWith("`" + key + "` (")));
  return config;
}

TEST(Host, HasOneFormHoweverItIsWritten) {
  const std::map<std::string, std::string> forms{{"meta-1", "meta-1"},
                                                 {"Meta_1.example.", "Meta_1.example."},
                                                 {"10.0.0.1", "10.0.0.1"},
                                                 {"::1", "[::1]"},
                                                 {"[::1]", "[::1]"},
                                                 {"0:0:0:0:0:0:0:1", "[::1]"},
                                                 {"[FD00::0:1]", "[fd00::1]"},
                                                 {"::", "[::]"},
                                                 {"fe80::1%eth0", "[fe80::1%eth0]"},
                                                 {"::ffff:10.0.0.1", "[::ffff:10.0.0.1]"}};
  for (const auto& [text, normal] : forms) EXPECT_EQ(NormalHost(text), normal);
}

TEST(Host, IsRefusedIfItCannotBeDialed) {
  for (const std::string text : {"", "m\xfcller", "müller", "a\r", "a b", " a", "a:1", "::1:28004:", "[a]", "[]",
                                 "[10.0.0.1]", "http://a", "a@b", "fe80::1%", "a,b"}) {
    EXPECT_FALSE(NormalHost(text)) << text;
  }
  EXPECT_TRUE(NormalHost(std::string(253, 'a')));
  EXPECT_FALSE(NormalHost(std::string(254, 'a')));
}

TEST(Address, NeedsBracketsAroundIpv6AndAPort) {
  EXPECT_EQ(NormalTarget("[0::1]:5"), "[::1]:5");
  EXPECT_EQ(NormalTarget("meta-1:5"), "meta-1:5");
  for (const char* text : {"::1:5", "::1", "[::1]", "a", "a:0", "a:65536", ":5", ""})
    EXPECT_FALSE(NormalTarget(text)) << text;
  EXPECT_EQ(NormalListenAddress("[::]:0"), "[::]:0");
  EXPECT_EQ(NormalListenAddress("0.0.0.0:28002"), "0.0.0.0:28002");
  for (const char* text : {"localhost:5", "::1:5", "10.0.0.1", "300.0.0.1:5"})
    EXPECT_FALSE(NormalListenAddress(text)) << text;
}

TEST(Address, IsTheSameEndpointWithAndWithoutBrackets) {
  EXPECT_EQ((Endpoint{"::1", 5}), (Endpoint{"[::1]", 5}));
  EXPECT_NE((Endpoint{"::1", 5}), (Endpoint{"::1", 6}));
  EXPECT_LT((Endpoint{"a", 6}), (Endpoint{"b", 5}));
  EXPECT_EQ(ToString(Endpoint{"::1", 5}), "[::1]:5");
  EXPECT_EQ(ToString(Endpoint{"[::1]", 5}), "[::1]:5");
  EXPECT_EQ(ToString(Endpoint{"a", 5}), "a:5");
}

TEST(Values, AddressesAreBroughtIntoOneForm) {
  const auto config = Load({{"--raft-listen-host", {"::"}},
                            {"--raft-advertise-host", {"0::1"}},
                            {"--raft-api-port", {"5"}},
                            {"--grpc-api-address", {"[0::1]:9191"}},
                            {"--grpc-api-advertise-host", {"fd00::0:1"}},
                            {"--admin-api-address", {"[0::1]:28002"}},
                            {"--join", {"[0:0::1]:5", "[::1]:6"}}});
  ASSERT_TRUE(config) << config.error();
  EXPECT_EQ(config->raft.raft_advertise_host, "[::1]");
  EXPECT_EQ(config->admin_api_address, "[::1]:28002");
  EXPECT_EQ(GrpcAdvertiseAddress(*config), "[fd00::1]:9191");
  EXPECT_EQ(JoinOthers(*config), std::vector<std::string>{"[::1]:6"});
  EXPECT_TRUE(ValidateAddresses(*config));
  EXPECT_NE(BannerConfig(*config).find("Raft API listen at: [::]:5 advertise: [::1]:5\n"), std::string::npos);
}

TEST(Address, OfTheAdminPortIsShownAsMetactlMustDialIt) {
  EXPECT_EQ(SiteOf(Load({}).value()).admin.address, "127.0.0.1:28002");
  const auto config = Load({{"--admin-api-address", {"0.0.0.0:5"}},
                            {"--raft-advertise-host", {"meta-1"}},
                            {"--admin-tls-server-cert", {"a.crt"}},
                            {"--admin-tls-server-key", {"a.key"}}});
  EXPECT_EQ(SiteOf(config.value()).admin.address, "https://meta-1:5");
}

TEST(Values, FromTheEnvironmentAreValidatedToo) {
  EXPECT_EQ(
      Refusal({}, {{"KVSRV_ADVERTISE_HOST", "m\xfcller"}}),
      "`raft_advertise_host` (environment variable KVSRV_ADVERTISE_HOST) is `m\\xfcller`: a host is written in visible "
      "ASCII characters, without blanks and line ends; write an international name in its xn-- form, or the IP "
      "address");
  EXPECT_EQ(
      Refusal({}, {{"KVSRV_API_PORT", ""}}),
      "`raft_api_port` (environment variable KVSRV_API_PORT): a number is missing; write one, or remove the setting");
}

TEST(Values, WithATrailingCarriageReturnAreRefusedWhereNoReleaseAcceptedThem) {
  for (const char* name :
       {"KVSRV_ID", "KVSRV_API_PORT", "KVSRV_SINGLE", "KVSRV_RAFT_DIR", "KVSRV_LISTEN_HOST", "ADMIN_API_ADDRESS"}) {
    const std::string refusal = Refusal({}, {{name, "1\r"}});
    EXPECT_NE(refusal.find(std::string("(environment variable ") + name + ")"), std::string::npos) << refusal;
    EXPECT_NE(refusal.find("`1\\x0d`"), std::string::npos) << refusal;
  }
  EXPECT_EQ(Load({}, {{"METASRV_JOIN", "a:1\r"}})->raft.join, std::vector<std::string>{"a:1"});
}

TEST(OddValues, LoseTheirLineEnd) {
  EXPECT_EQ(Repaired("log_dir", {}, {{"METASRV_LOG_DIR", "logs\r"}}).log_file.dir, "logs");
  EXPECT_EQ(Repaired("log_level", {}, {{"METASRV_LOG_LEVEL", "info\r"}}).log_file.level, "info");
  EXPECT_EQ(Repaired("cluster_name", {}, {{"CLUSTER_NAME", "prod\r"}}).raft.cluster_name, "prod");
  EXPECT_EQ(Repaired("grpc_tls_server_cert", {}, {{"GRPC_TLS_SERVER_CERT", "\r"}}).grpc_tls_server_cert, "");
  EXPECT_EQ(Repaired("raft_advertise_host", {}, {{"KVSRV_ADVERTISE_HOST", "a\r"}}).raft.raft_advertise_host, "a");
  const Config config = Repaired("raft_secret", {{"--raft-secret", {"geheim\r"}}});
  EXPECT_EQ(config.raft.raft_secret, "geheim");
  EXPECT_FALSE(config.value_warnings.front().contains("geheim"));
}

TEST(OddValues, ADataDirectoryThatExistsKeepsTheLineEndInItsName) {
  const std::string directory = testing::TempDir() + "meta-" + std::to_string(getpid()) + "\r";
  std::filesystem::create_directory(directory);
  EXPECT_EQ(Load({}, {{"KVSRV_RAFT_DIR", directory}}).value().raft.raft_dir, directory);
  std::filesystem::remove(directory);
}

TEST(OddValues, SeveralAddressesInOneItemAreAList) {
  for (const char* item : {"a:1,b:2", "a:1, b:2,", "[a:1,b:2]"}) {
    EXPECT_THAT(JoinOthers(Repaired("join", {{"--join", {item}}})), testing::ElementsAre("a:1", "b:2"));
  }
  EXPECT_THAT(JoinOthers(Repaired("join", {{"--join", {"[a:1]"}}})), testing::ElementsAre("a:1"));
}

TEST(OddValues, AnUnusableJoinAddressIsRefusedOnlyByANewNodeThatHasNoOther) {
  for (const char* address : {"a:0", "http://a:1", "a", ""}) {
    const Config alone = Repaired("join", {{"--join", {address}}, {"--raft-advertise-host", {"me"}}});
    EXPECT_TRUE(ValidateRaft(alone, true));
    EXPECT_TRUE(ValidateRaft(alone, false).error().starts_with("`join` (flag --join) is `"));
    const Config beside = Repaired("join", {{"--join", {address, "b:2"}}, {"--raft-advertise-host", {"me"}}});
    EXPECT_TRUE(ValidateRaft(beside, false));
    EXPECT_THAT(JoinOthers(beside), testing::ElementsAre("b:2"));
  }
}

TEST(OddValues, AHostThatClientsCannotDialIsNotAdvertised) {
  for (const char* host : {"", "meta-1:9191", "m\xfcller"}) {
    EXPECT_FALSE(GrpcAdvertiseAddress(Repaired("grpc_api_advertise_host", {{"--grpc-api-advertise-host", {host}}})));
  }
}

TEST(OddValues, AnEmptyRaftHostIsTheHostNameOfTheMachine) {
  EXPECT_EQ(Repaired("raft_advertise_host", {{"--raft-advertise-host", {""}}}).raft.raft_advertise_host,
            DefaultConfig().raft.raft_advertise_host);
}

TEST(OddValues, ThatOnlyPeersNeedDoNotStopANodeThatHasData) {
  for (const Config& config :
       {Repaired("raft_advertise_host", {{"--single", {"true"}}, {"--raft-advertise-host", {"a:1"}}}),
        Repaired("raft_secret", {{"--single", {"true"}}, {"--raft-secret", {"\xc3\xbc"}}})}) {
    EXPECT_TRUE(ValidateRaft(config, true));
    EXPECT_FALSE(ValidateRaft(config, false));
    EXPECT_FALSE(ValidateForPeers(config));
  }
}

TEST(Values, ThatMakeNoSenseCauseAWarning) {
  const auto config =
      Load({{"--raft-api-port", {"0"}}, {"--grpc-api-address", {"127.0.0.1:0"}}, {"--leave-id", {"3"}}});
  ASSERT_TRUE(config) << config.error();
  EXPECT_EQ(config->warnings.size(), 3U);
}

TEST(Values, OfSecretsAreNotShown) {
  const std::string refusal = Refusal({{"--raft-secret", {"geheimn\xc3\xbcs"}}});
  EXPECT_TRUE(refusal.contains("--raft-secret") && !refusal.contains("geheim")) << refusal;
  const Config config = Repaired("raft_accepted_secrets", {{"--raft-accepted-secrets", {"geheimn\xc3\xbcs"}}});
  EXPECT_FALSE(config.value_warnings.front().contains("geheim"));
}

TEST(Values, WithinTheirBoundsLeaveNoWarning) {
  for (const char* size : {"4096", "2147483647"}) {
    EXPECT_TRUE(Load({{"--grpc-api-max-message-size", {size}}}).value().value_warnings.empty());
  }
  EXPECT_EQ(Refusal({{"--expire-after", {"90000000000"}}}), "accepted");
  EXPECT_TRUE(Refusal({{"--expire-after", {"18446744073709551615"}}}).contains("to 90000000000"));
}

TEST(OddValues, ANumberOutOfBoundsMeansTheNearerBound) {
  const auto message_size = [](const char* size) {
    return Repaired("raft_grpc_max_message_size", {{"--raft-grpc-max-message-size", {size}}})
        .raft.raft_grpc_max_message_size;
  };
  EXPECT_EQ(message_size("2147483648"), 2147483647U);
  EXPECT_EQ(message_size("18446744073709551615"), 2147483647U);
  EXPECT_EQ(message_size("1000"), 4096U);
  EXPECT_EQ(Repaired("heartbeat_interval", {{"--heartbeat-interval", {"3600001"}}}).raft.heartbeat_interval, 3600000U);
}

TEST(OddValues, ASizeOfZeroMeansTheDefault) {
  EXPECT_EQ(Repaired("log.file.max_size", {{"--log-file-max-size", {"0"}}}).log_file.max_size,
            Config().log_file.max_size);
  EXPECT_FALSE(
      Repaired("grpc_api_max_message_size", {{"--grpc-api-max-message-size", {"0"}}}).grpc_api_max_message_size);
}

TEST(Values, ThatMeanNoLimitAreCappedToAvoidOverflow) {
  const auto config = Load({{"--snapshot-send-rate", {"18446744073709551615"}},
                            {"--snapshot-db-block-cache-size", {"18446744073709551615"}},
                            {"--log-cache-capacity", {"18446744073709551615"}}});
  ASSERT_TRUE(config) << config.error();
  EXPECT_EQ(config->raft.snapshot_send_rate, INT64_MAX);
  EXPECT_EQ(config->raft.snapshot_db_block_cache_size, INT64_MAX);
  EXPECT_EQ(config->raft.log_cache_capacity, UINT64_MAX);
}

TEST(Values, ThatAreOverriddenAreNotValidated) {
  EXPECT_EQ(Refusal({{"--raft-advertise-host", {"a"}}}, {{"KVSRV_ADVERTISE_HOST", ""}}), "accepted");
}

TEST(Values, TheMachinesHostNameIsValidatedOnlyIfItIsAdvertised) {
  auto config = Load({{"--single", {"true"}}});
  ASSERT_TRUE(config) << config.error();
  config->raft.raft_advertise_host = "m\xfcller";
  const auto refused = ValidateRaft(*config, false);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().starts_with("this machine's host name is `m\\xfcller` and can not be"))
      << refused.error();
  config->raft.leave_via = {"a:1"};
  config->raft.leave_id = 1;
  EXPECT_TRUE(ValidateRaft(*config, false));
}

TEST(Values, AWildcardThatIsAdvertisedLeavesAWarning) {
  const auto config = Load({{"--raft-advertise-host", {"0.0.0.0"}}, {"--grpc-api-advertise-host", {"::"}}});
  ASSERT_TRUE(config) << config.error();
  EXPECT_EQ(config->warnings.size(), 2U);
}

}  // namespace
}  // namespace metasrv::config
