// Tests that a protection is whole, or refused (docs/SECURITY.md).
#include "config/protections.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "config/access.h"
#include "config/settings.h"
#include "config/start_check.h"
#include "config/unknown_settings.h"

namespace metasrv::config {
namespace {

using testing::HasSubstr;

constexpr const char* kLoginTable = "[[grpc_auth.credentials]]\nusername = 'meta'\npassword = 'secret'\n";

Config Resolved(const std::string& toml) {
  Config config;
  EXPECT_TRUE(ApplyToml(toml, config)) << toml;
  ResolveRaftHost(config);
  return config;
}

std::string FaultsOf(const std::string& toml) {
  const auto checked = CheckProtections(Resolved(toml));
  return checked ? "" : checked.error();
}

std::string RaftPortAt(const std::string& host) { return "[raft_config]\nraft_listen_host = '" + host + "'\n"; }

TEST(Protections, AKeyThatNoVersionHasHadStopsTheStartAndIsCorrected) {
  const std::string login = kLoginTable;
  const std::pair<std::string, const char*> rows[] = {
      {"[raft_config]\ngrpc_api_password = 'x'", "belongs at the top of the file"},
      {"[log.otlp]\ngrpc_api_user = 'x'", "belongs at the top of the file"},
      {"raft_secret = 'x'", "belongs under [raft_config]"},
      {"raft_dir = 'volume'", "belongs under [raft_config]"},
      {"[raft]\nraft_dir = 'volume'", "belongs under [raft_config]"},
      {"[raft_config]\nraft-dir = 'volume'", "did you mean `raft_dir`"},
      {"[raft_config]\ndata_dir = 'volume'", "did you mean `raft_dir`"},
      {"[grpc_auht]\nstrict = true", "belongs under [grpc_auth]"},
      {"[[credentials]]\nusername = 'x'", "belongs under [[grpc_auth.credentials]]"},
      {login + "strict = true", "belongs under [grpc_auth]"},
      {login + "readonly = true", "did you mean `read_only`"},
      {login + "role = 'reader'", "`grpc_auth.credentials.role` has no effect"},
      {"cluster_name = 'x'", "belongs under [raft_config]"},
      {"[archive]\nurl = '/archive'", "belongs under [backup]"},
      {"[raft_config]\ndir = 'volume'", "`raft_config.dir` has no effect"},
      {"colour = ''", "lists all keys"},
      {"[telemetry]", "`telemetry` has no effect"},
      {"'raft_config.id' = 1", "`\"raft_config.id\"` has no effect"},
      {"[backup]\nkeyfile = 'k'", "did you mean `key_file`"},
      {"[backup]\nretension = '90d'", "did you mean `retention`"},
      {"[bakup]\nurl = '/archive'", "belongs under [backup]"},
      {"[other.deep]\nTLS-Cert = 'x'", "`other.deep.TLS-Cert` has no effect"}};
  for (const auto& [toml, expected] : rows) EXPECT_THAT(FaultsOf(toml), HasSubstr(expected)) << toml;
}

TEST(Protections, UpstreamsFormerKeysOnlyWarn) {
  for (const char* key :
       {"flight_tls_server_cert", "flight_api_address", "log.file.prefix_filter", "raft_config.boot",
        "raft_config.no_sync", "raft_config.sled_tree_prefix", "raft_config.sled_max_cache_size_mb",
        "raft_config.config_id", "raft_config.raft_api_host", "raft_config.snapshot_db_block_cache_item"}) {
    const std::string toml = std::string(key) + " = 'x'";
    EXPECT_EQ(FaultsOf(toml), "") << key;
    EXPECT_EQ(Resolved(toml).warnings.size(), 1U) << key;
  }
}

std::string FaultsOfVariables(const Variables& variables) {
  const auto checked = CheckProtections(LoadConfig({}, variables).value());
  return checked ? "" : checked.error();
}

TEST(Protections, AVariableThatSpellsASettingInAnotherWayStopsTheStartAndIsCorrected) {
  const std::pair<const char*, const char*> rows[] = {{"METASRV_RAFT_DIR", "write KVSRV_RAFT_DIR"},
                                                      {"METASRV_RAFT_CONFIG__RAFT_DIR", "write KVSRV_RAFT_DIR"},
                                                      {"METASRV_GRPC_TLS_SERVER_CERT", "write GRPC_TLS_SERVER_CERT"},
                                                      {"GRPC_TLS_SERVERCERT", "write GRPC_TLS_SERVER_CERT"},
                                                      {"METASRV_BACKUP_KEYFILE", "write METASRV_BACKUP_KEY_FILE"},
                                                      {"KVSRV_JOIN", "write METASRV_JOIN"},
                                                      {"RAFT_LISTEN_HOST", "write KVSRV_LISTEN_HOST"},
                                                      {"KVSRV_CONFIG_FILE", "write METASRV_CONFIG_FILE"},
                                                      {"METASRV_RAFT_SECRET", "no variable sets that key"}};
  for (const auto& [name, expected] : rows) EXPECT_THAT(FaultsOfVariables({{name, "x"}}), HasSubstr(expected)) << name;
}

TEST(Protections, TheVariablesOfScriptsOfKubernetesAndOfEarlierVersionsStopNothing) {
  for (const char* name : {"METASRV_PID", "METASRV_CMD", "METASRV_PASSWORD", "METASRV_PORT", "RAFT_DIR", "RAFT_SECRET",
                           "LOG_LEVEL", "ID", "metasrv_id", "METASRV_METRIC_API_ADDRESS", "KVSRV_NO_SYNC", "KVSRV_BOOT",
                           "RAFT_SNAPSHOT_DB_BLOCK_CACHE_ITEM"}) {
    EXPECT_EQ(FaultsOfVariables({{name, "x"}}), "") << name;
  }
  EXPECT_EQ(FaultsOfVariables({{"METASRV_API_PORT", "tcp://10.0.0.1:1"}, {"METASRV_API_SERVICE_HOST", "10.0.0.1"}}),
            "");
}

TEST(Protections, NoVariableOfASettingCountsAsTheMisspellingOfAnother) {
  Config config;
  for (const Setting& setting : SettingsOf(config)) {
    if (setting.sources.variable == nullptr) continue;
    EXPECT_TRUE(MisspeltVariables({{setting.sources.variable, "x"}}).empty()) << setting.key;
  }
}

TEST(Protections, HalfOfATlsPairIsRefusedAndAllFaultsAreNamedAtOnce) {
  const std::string faults =
      FaultsOf("grpc_tls_server_cert = 'c'\nadmin_tls_server_key = 'k'\n[raft_config]\nraft_tls_port = 1");
  for (const std::string missing : {"grpc_tls_server_key", "admin_tls_server_cert", "raft_tls_server_cert"})
    EXPECT_THAT(faults, HasSubstr("no TLS without `" + missing + "`"));
}

TEST(Protections, PasswordsAndTheRaftSecretAreDemandedUnlessTheFileSaysFalse) {
  const auto setup_of = [](const std::string& toml) { return GateOptionsOf(Resolved(toml)).setup; };
  EXPECT_TRUE(setup_of(kLoginTable).checks_passwords);
  EXPECT_FALSE(setup_of(std::string("[grpc_auth]\nstrict = false\n") + kLoginTable).checks_passwords);
  EXPECT_TRUE(setup_of("[raft_config]\nraft_secret = 's'").demands_secret);
  EXPECT_FALSE(setup_of("[raft_config]\nraft_secret = 's'\nraft_secret_strict = false").demands_secret);
  EXPECT_FALSE(setup_of("").demands_secret);
}

TEST(Protections, ANodeThatAcceptsASecretButSendsNoneMustSayThatItIsRollingOut) {
  const std::string accepts = "[raft_config]\nraft_accepted_secrets = ['s']\n";
  EXPECT_THAT(FaultsOf(accepts), HasSubstr("`raft_secret_strict = false`"));
  EXPECT_EQ(FaultsOf(accepts + "raft_secret_strict = false"), "");
}

TEST(Protections, AGuardedClientPortNeedsAGuardedRaftPort) {
  for (const std::string guard :
       {kLoginTable, "grpc_api_user = 'u'\ngrpc_api_password = 'p'\n",
        "grpc_tls_server_cert = 'c'\ngrpc_tls_server_key = 'k'\ngrpc_tls_client_ca = 'a'\n"}) {
    const std::string open = guard + RaftPortAt("0.0.0.0");
    const std::string mutual_tls = "raft_tls_cert = 'c'\nraft_tls_key = 'k'\nraft_tls_ca = 'a'\n";
    EXPECT_THAT(FaultsOf(open), HasSubstr("the raft port gives all data"));
    EXPECT_THAT(FaultsOf(open + mutual_tls + "raft_tls_optional = true"), HasSubstr("the raft port gives all data"));
    EXPECT_EQ(FaultsOf(open + mutual_tls), "");
    EXPECT_EQ(FaultsOf(open + "raft_secret = 's'"), "");
    EXPECT_EQ(FaultsOf(open + "raft_secret_strict = false"), "");
    const std::string waived = open + "allow_open_raft_port = true\n";
    EXPECT_EQ(FaultsOf(waived), "");
    EXPECT_THAT(FaultsOf(waived + "raft_secret = 's'"), HasSubstr("`allow_open_raft_port`"));
    EXPECT_THAT(FaultsOf(waived + mutual_tls), HasSubstr("`allow_open_raft_port`"));
  }
  EXPECT_EQ(FaultsOf(RaftPortAt("0.0.0.0")), "");
}

TEST(Protections, TheBoundAddressDecidesHoweverItIsSpelt) {
  for (const char* host : {"127.0.0.1", "localhost", "LOCALHOST", "127.1", "2130706433", "0x7f.0.0.1"})
    EXPECT_EQ(FaultsOf(kLoginTable + RaftPortAt(host)), "") << host;
  for (const char* host : {"0.0.0.0", "0", "0x0"}) EXPECT_NE(FaultsOf(kLoginTable + RaftPortAt(host)), "") << host;
}

TEST(Protections, ABucketNeedsAKeyOrAWaiverAndADirectoryNeither) {
  const std::string bucket = "[backup]\nurl = 's3://bucket/meta'\n";
  EXPECT_THAT(FaultsOf(bucket), testing::AllOf(HasSubstr("`key_file`"), HasSubstr("`allow_unencrypted = true`")));
  EXPECT_EQ(FaultsOf(bucket + "key_file = 'k'"), "");
  EXPECT_EQ(FaultsOf(bucket + "allow_unencrypted = true"), "");
  EXPECT_EQ(FaultsOf("[backup]\nurl = '/archive'"), "");
}

TEST(Protections, TheWaiverOfTheKeyIsRefusedWhereItHasNoUse) {
  const std::string waiver = "[backup]\nallow_unencrypted = true\n";
  EXPECT_THAT(FaultsOf(waiver + "url = 's3://bucket'\nkey_file = 'k'"), HasSubstr("`backup.key_file` is set"));
  EXPECT_THAT(FaultsOf(waiver + "url = '/archive'"), HasSubstr("the archive is a directory"));
}

}  // namespace
}  // namespace metasrv::config
