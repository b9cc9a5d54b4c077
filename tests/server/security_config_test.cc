#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "common/escape.h"
#include "config/access.h"
#include "config/secrets.h"
#include "config/validate_access.h"

namespace metasrv::config {
namespace {

constexpr const char* kMeta = "[[grpc_auth.credentials]]\nusername = 'meta'\npassword = 'secret'\n";

// Returns the error for `toml`, or an empty string if it is valid.
std::string ErrorOf(const std::string& toml) {
  Config config;
  auto result = ApplyToml(toml, config);
  if (result) result = ReadSecretFiles(config);
  if (result) result = ValidateLogins(config);
  if (result) result = ValidateRaftTlsPort(config.raft);
  return result ? "" : result.error();
}

Config ConfigOf(const std::string& toml) {
  Config config;
  EXPECT_TRUE(ApplyToml(toml, config));
  return config;
}

TEST(SecurityKeys, ThatCannotWorkAreRefusedByName) {
  const std::pair<std::string, const char*> rows[] = {
      {"[grpc_auth]\nstrict = true", "`grpc_auth.credentials` must not be empty"},
      {"[grpc_auth]\ncredentials = []", "`grpc_auth.credentials` must not be empty"},
      {"[grpc_auth.credentials]\nusername = 'a'", "expected an array of tables"},
      {"[[grpc_auth.credentials]]\npassword = 'a'", "`username` must not be empty"},
      {"[[grpc_auth.credentials]]\nusername = 'a'\npassword = ''", "`password` of `a` must not be empty"},
      {std::string(kMeta) + kMeta, "duplicate username `meta`"},
      {std::string("grpc_api_user = 'meta'\ngrpc_api_password = 'x'\n") + kMeta, "duplicate username `meta`"},
      {std::string(kMeta) + "password_file = '/dev/null'", "are both set"},
      {std::string(kMeta) + "read_only = 'yes'", "expected a boolean"},
      {"grpc_api_password_file = '/dev/null'", "is empty"},
      {"[raft_config]\nraft_secret_file = '/nonexistent'", "`raft_secret_file`: cannot read `/nonexistent`"},
      {"admin_api_login = 'yes'", "write none, orders or all"},
      {"admin_api_login = 'all'", "`admin_api_login` needs a login"},
      {std::string("grpc_api_token_ttl_secs = 0\n") + kMeta, "greater than 0"},
      {"[raft_config]\nraft_tls_server_cert = 'a'", "must be set together"},
      {"[raft_config]\nraft_tls_client_root_ca_cert = ''", "must not be empty"},
      {"[raft_config]\nraft_tls_client_domain_name = 'a'", "needs `raft_tls_client_root_ca_cert`"},
      {"[raft_config]\nraft_tls_port = 28004", "other than `raft_api_port`"}};
  for (const auto& [toml, expected] : rows)
    EXPECT_TRUE(ErrorOf(toml).contains(expected)) << toml << "\n" << ErrorOf(toml);
  EXPECT_EQ(ErrorOf(kMeta), "");
}

TEST(SecurityKeys, LetAdminCallersCountAsClientsOnlyIfAddressesAndCertificatesProveIt) {
  const auto reaches = [](const std::string& admin, const std::string& client, const std::string& more = "") {
    const std::string ports = "admin_api_address = '" + admin + ":1'\ngrpc_api_address = '" + client + ":2'\n";
    return GateOptionsOf(ConfigOf(ports + more)).setup.admin_callers_reach_clients;
  };
  EXPECT_TRUE(reaches("127.0.0.1", "10.0.0.1"));
  EXPECT_TRUE(reaches("10.0.0.1", "10.0.0.1"));
  EXPECT_TRUE(reaches("10.0.0.1", "0.0.0.0"));
  EXPECT_FALSE(reaches("0.0.0.0", "10.0.0.1"));
  EXPECT_FALSE(reaches("10.0.0.1", "127.0.0.1"));
  EXPECT_FALSE(reaches("[::]", "0.0.0.0"));
  const std::string client = "grpc_tls_server_cert = 'c'\ngrpc_tls_server_key = 'k'\ngrpc_tls_client_ca = 'a'\n";
  const std::string admin = "admin_tls_server_cert = 'c'\nadmin_tls_server_key = 'k'\n";
  EXPECT_FALSE(reaches("127.0.0.1", "0.0.0.0", client));
  EXPECT_FALSE(reaches("0.0.0.0", "0.0.0.0", client + admin + "admin_tls_client_ca = 'b'"));
  EXPECT_TRUE(reaches("0.0.0.0", "0.0.0.0", client + admin + "admin_tls_client_ca = 'a'"));
}

TEST(AdminControlRequests, NeedALoginByDefaultOncePasswordsAreCheckedAndThePortIsOnTheNetwork) {
  using server::access::AdminLogin;
  const auto login_of = [](const std::string& top, bool is_strict) {
    const std::string table = is_strict ? "" : "[grpc_auth]\nstrict = false\n";
    return GateOptionsOf(ConfigOf(top + "\n" + table + kMeta)).setup.admin_login;
  };
  const std::string network = "admin_api_address = '0.0.0.0:28002'\n";
  EXPECT_EQ(login_of(network, true), AdminLogin::kControlRequests);
  EXPECT_EQ(login_of(network, false), AdminLogin::kNone);
  EXPECT_EQ(login_of("", true), AdminLogin::kNone);
  EXPECT_EQ(login_of("admin_api_login = 'orders'", true), AdminLogin::kControlRequests);
  EXPECT_EQ(login_of(network + "admin_api_login = 'none'", true), AdminLogin::kNone);
}

TEST(LogStorage, IsShownWithItsCredentialsMasked) {
  const Config config = ConfigOf(
      "[log.storage.params]\ntype = 's3'\nallow_insecure = true\n[log.storage.params.s3]\nbucket = 'logs'\n"
      "access_key_id = 'AKIAEXAMPLE'\nsecret_access_key = 'abcd'\nendpoint_url = 'https://me:secret@store'");
  EXPECT_EQ(nlohmann::json::parse(ShowConfig(config))["log"]["history"]["storage_params"].dump(),
            R"({"allow_insecure":true,"s3":{"access_key_id":"AK***LE","bucket":"logs","endpoint_url":"ht***re",)"
            R"("secret_access_key":"***"},"type":"s3"})");
}

TEST(Escaping, MakesControlsVisibleAndLeavesTextAlone) {
  EXPECT_EQ(EscapeControls("a\r\n\x1b[2J\x7f\xc2\x9b\x9b\xe2\x80\xae\xe2",
                           LineFeeds::kEscaped),  // NOLINT(misc-misleading-bidirectional)
            R"(a\x0d\n\x1b[2J\u007f\u009b\x9b\u202e\xe2)");
  const std::string text = "Grüße\t日本語 \\ 🙂\n";
  EXPECT_EQ(EscapeControls(text, LineFeeds::kKept), text);
  EXPECT_EQ(IncompleteUtf8Tail("a🙂"), 0U);
  EXPECT_EQ(IncompleteUtf8Tail(std::string("a🙂").substr(0, 4)), 3U);
}

}  // namespace
}  // namespace metasrv::config
