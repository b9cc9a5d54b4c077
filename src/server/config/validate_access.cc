#include "server/config/validate_access.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <set>
#include <sstream>
#include <utility>

#include "client/secret_file.h"
#include "server/config/access.h"
#include "server/config/settings.h"

namespace metasrv::server {
namespace {

using Result = std::expected<void, std::string>;

// `key`: of the secret itself.
Result ReadSecret(const std::string& key, const std::optional<std::string>& path, std::optional<std::string>& secret) {
  if (!path) return {};
  const std::string name = "`" + key + "_file`";
  if (secret) return std::unexpected("`" + key + "` and " + name + " are both set: remove one of them");
  auto text = client::ReadSecretFile(*path);
  if (!text) {
    return std::unexpected(name + ": cannot read " + Shown(*path) + ": " + text.error().message() +
                           "; correct the path, or let the user of this process read the file");
  }
  if (text->empty()) return std::unexpected(name + ": " + Shown(*path) + " is empty; write the secret into it");
  secret = *std::move(text);
  return {};
}

// One on each line.
Result ReadAcceptedSecrets(RaftConfig& raft) {
  std::optional<std::string> text;
  if (auto read = ReadSecret("raft_accepted_secrets", raft.raft_accepted_secrets_file, text); !read || !text)
    return read;
  std::istringstream lines(*text);
  for (std::string line; std::getline(lines, line);) {
    if (line.ends_with('\r')) line.pop_back();
    if (!line.empty()) raft.raft_accepted_secrets.push_back(std::move(line));
  }
  return {};
}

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
  for (const access::Login& login : LoginsOf(config)) {
    if (users.insert(login.user).second) continue;
    return std::unexpected("`grpc_auth.credentials`: duplicate username " + Shown(login.user) +
                           "; give each login a name of its own");
  }
  return {};
}

std::string_view LastPart(std::string_view path) { return path.substr(path.rfind('.') + 1); }

// Where a key of this name belongs; none when there is no such key.
std::optional<std::string> PlaceOf(std::string_view name) {
  Credential credential;
  for (const Setting& setting : SettingsOf(credential)) {
    if (LastPart(setting.key) == name) return "under [[grpc_auth.credentials]]";
  }
  Config config;
  for (const Setting& setting : SettingsOf(config)) {
    const std::string& key = setting.key;
    if (setting.is_argument() || LastPart(key) != name) continue;
    return key == name ? "at the top of the file, above the first table"
                       : "under [" + key.substr(0, key.rfind('.')) + "]";
  }
  return std::nullopt;
}

// The longest common subsequence relative to both lengths. Unlike an edit distance, it does not favour short names.
double Similarity(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  for (const char c : a) {
    const std::vector<std::size_t> above = row;
    for (std::size_t i = 0; i < b.size(); ++i) row[i + 1] = c == b[i] ? above[i] + 1 : std::max(row[i], above[i + 1]);
  }
  return static_cast<double>(row.back()) / static_cast<double>(a.size() + b.size());
}

std::string NearestBackupKey(std::string_view name) {
  Config config;
  const auto similarity = [name](const Setting& setting) {
    return setting.key.starts_with("backup.") ? Similarity(name, LastPart(setting.key)) : -1;
  };
  return std::string(LastPart(std::ranges::max(SettingsOf(config), {}, similarity).key));
}

}  // namespace

std::optional<std::string> RemedyOfSecurityKey(const std::string& path) {
  std::string lower = path;
  std::ranges::transform(lower, lower.begin(), [](unsigned char c) { return c == '-' ? '_' : std::tolower(c); });
  constexpr std::array kWords{"password", "auth",       "tls",    "secret",    "user",   "login",
                              "token",    "credential", "strict", "read_only", "backup", "key_file"};
  if (std::ranges::none_of(kWords, [&lower](const char* word) { return lower.contains(word); })) return std::nullopt;
  const std::string name(LastPart(lower));
  if (lower.starts_with("backup.")) return "The nearest key of [backup] is `" + NearestBackupKey(name) + "`.";
  if (const auto place = PlaceOf(name)) return "It protects nothing there: `" + name + "` belongs " + *place + ".";
  return "It protects nothing: this version has no such key. SECURITY.md lists the keys and their tables.";
}

Result ReadSecretFiles(Config& config) {
  if (auto read = ReadSecret("grpc_api_password", config.grpc_api_password_file, config.grpc_api_password); !read) {
    return read;
  }
  for (Credential& credential : config.grpc_auth.credentials) {
    auto read = ReadSecret("grpc_auth.credentials.password", credential.password_file, credential.password);
    if (!read) return read;
  }
  RaftConfig& raft = config.raft;
  if (auto read = ReadSecret("raft_secret", raft.raft_secret_file, raft.raft_secret); !read) return read;
  return ReadAcceptedSecrets(raft);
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

}  // namespace metasrv::server
