#include "config/validate_access.h"

#include <algorithm>
#include <array>
#include <set>
#include <span>
#include <utility>

#include "common/result.h"
#include "config/access.h"
#include "config/rules.h"

namespace metasrv::config {
namespace {

using Result = std::expected<void, std::string>;

Result ValidateCredentials(const Config& config) {
  if (config.grpc_auth.is_present && config.grpc_auth.credentials.empty()) {
    return std::unexpected(
        "`grpc_auth.credentials` must not be empty: add [[grpc_auth.credentials]] with `username` and `password`, or "
        "remove [grpc_auth]");
  }
  for (const Credential& credential : config.grpc_auth.credentials) {
    if (credential.username.empty()) return std::unexpected("`grpc_auth.credentials`: `username` must not be empty");
    if (credential.password.value_or("").empty()) {
      return std::unexpected("`grpc_auth.credentials`: the `password` of " + Shown(credential.username) +
                             " must not be empty; set it, or `password_file`");
    }
  }
  std::set<std::string> users;
  for (const server::access::Login& login : LoginsOf(config)) {
    if (users.insert(login.user).second) continue;
    return std::unexpected("`grpc_auth.credentials`: duplicate username " + Shown(login.user) +
                           "; give each login a name of its own");
  }
  return {};
}

// The texts are upstream's, and so is their order.
Result ValidateToken(const AdminTokenConfig& token, std::span<const AdminTokenConfig> earlier, const Config& config) {
  constexpr std::size_t kCharactersMin = 32;
  if (token.name.empty()) return std::unexpected("admin token name must not be empty");
  const std::string subject = "admin token " + Shown(token.name);
  if (!std::ranges::all_of(token.token, [](char c) { return c > ' ' && c <= '~'; })) {
    return std::unexpected(subject +
                           " must hold visible ASCII only, with no space: it is sent verbatim as an HTTP header value");
  }
  if (token.token.size() < kCharactersMin)
    return std::unexpected(subject + " must have at least " + std::to_string(kCharactersMin) + " characters");
  if (std::ranges::contains(earlier, token.name, &AdminTokenConfig::name))
    return std::unexpected("admin token name " + Shown(token.name) + " is used more than once");
  if (const auto twin = std::ranges::find(earlier, token.token, &AdminTokenConfig::token); twin != earlier.end())
    return std::unexpected("admin tokens " + Shown(twin->name) + " and " + Shown(token.name) + " hold the same value");
  const char* const remedy = ": give it a value of its own, as from `openssl rand -hex 32`";
  if (std::ranges::contains(LoginsOf(config), token.token, &server::access::Login::password))
    return std::unexpected(subject + " is also a gRPC password" + remedy);
  if (config.raft.raft_secret == token.token || std::ranges::contains(config.raft.raft_accepted_secrets, token.token))
    return std::unexpected(subject + " is also a raft secret" + remedy);
  return {};
}

}  // namespace

Result ValidateAdminTokens(const Config& config) {
  const std::span<const AdminTokenConfig> tokens = config.admin_auth.tokens;
  if (config.admin_auth.is_present && tokens.empty())
    return std::unexpected("`admin_auth.tokens` must contain at least one token");
  for (std::size_t i = 0; i < tokens.size(); ++i) RETURN_IF_ERROR(ValidateToken(tokens[i], tokens.first(i), config));
  return {};
}

Result ValidateLogins(const Config& config) {
  if (auto valid = ValidateCredentials(config); !valid) return valid;
  const std::string admin = config.admin_api_login.value_or("none");
  if (admin != "none" && admin != "orders" && admin != "all") {
    return std::unexpected("`admin_api_login` is " + Shown(admin) + ": write none, orders or all");
  }
  if (config.grpc_api_token_ttl_secs == 0U) {
    return std::unexpected("`grpc_api_token_ttl_secs` must be greater than 0; remove it for tokens without a limit");
  }
  if (!LoginsOf(config).empty() || (admin == "none" && !config.grpc_api_token_ttl_secs)) return {};
  return std::unexpected(std::string(admin == "none" ? "`grpc_api_token_ttl_secs`" : "`admin_api_login`") +
                         " needs a login: add [[grpc_auth.credentials]], or remove the key");
}

Result ValidateRaftTlsPort(const RaftConfig& raft) {
  const std::array texts{std::pair{"raft_tls_server_cert", &raft.raft_tls_server_cert},
                         std::pair{"raft_tls_server_key", &raft.raft_tls_server_key},
                         std::pair{"raft_tls_client_root_ca_cert", &raft.raft_tls_client_root_ca_cert},
                         std::pair{"raft_tls_client_domain_name", &raft.raft_tls_client_domain_name}};
  for (const auto& [key, text] : texts) {
    if (*text == "") return std::unexpected("`" + std::string(key) + "` must not be empty: set it, or remove the key");
  }
  if (raft.raft_tls_server_cert.has_value() != raft.raft_tls_server_key.has_value()) {
    return std::unexpected("`raft_tls_server_cert` and `raft_tls_server_key` must be set together");
  }
  if (raft.raft_tls_client_domain_name && !raft.raft_tls_client_root_ca_cert) {
    return std::unexpected("`raft_tls_client_domain_name` needs `raft_tls_client_root_ca_cert`");
  }
  const std::uint64_t port = raft.raft_tls_port.value_or(1);
  if (port == 0 || port > UINT16_MAX || raft.raft_tls_port == raft.raft_api_port) {
    return std::unexpected("`raft_tls_port` is " + std::to_string(port) +
                           ": write a port from 1 to 65535 other than `raft_api_port`");
  }
  return {};
}

}  // namespace metasrv::config
