#include "server/config/access.h"

#include <algorithm>

#include "server/config/raft_tls.h"
#include "server/config/start_check.h"

namespace metasrv::server {
namespace {

bool IsLoopback(const std::string& host) {
  const bool is_ipv4 = host.find_first_not_of("0123456789.") == std::string::npos;
  return (is_ipv4 && host.starts_with("127.")) || WithoutBrackets(host) == "::1" || host == "localhost";
}

access::Tls TlsOf(bool is_on, bool is_optional) {
  if (!is_on) return access::Tls::kOff;
  return is_optional ? access::Tls::kOptional : access::Tls::kRequired;
}

access::Reach ReachOf(const Config& config, const std::string& address, const TlsFiles& tls) {
  const auto listen = SplitHostPort(address);
  return {listen && IsLoopback(listen->host), tls.enabled() && !tls.ca.empty(),
          TlsOf(tls.enabled(), config.api_tls_optional)};
}

// The TLS listener of `raft_tls_port` counts only as optional TLS, because the main raft port still accepts plaintext.
access::Reach RaftReachOf(const RaftConfig& raft) {
  const bool is_demanded = DemandsNodeCertificates(raft);
  const bool has_tls = RaftTlsFiles(raft).enabled() || RaftTlsAdvertiseAddress(raft).has_value();
  return {IsLoopback(raft.raft_listen_host), is_demanded, TlsOf(has_tls, !is_demanded)};
}

// By default, control requests need a login if passwords are checked, unless the admin port listens on loopback or
// requires client certificates.
access::AdminLogin AdminLoginOf(const Config& config, bool checks_passwords) {
  if (config.admin_api_login == "all") return access::AdminLogin::kAll;
  const access::Reach reach = ReachOf(config, config.admin_api_address, AdminTlsFiles(config));
  const bool by_default = checks_passwords && !reach.is_loopback && !reach.needs_certificate;
  const bool for_control = config.admin_api_login ? config.admin_api_login == "orders" : by_default;
  return for_control ? access::AdminLogin::kControlRequests : access::AdminLogin::kNone;
}

// Returns whether every caller of the admin port can also connect to the client port, and false in case of doubt.
// Firewalls are not considered.
bool AdminCallersReachClients(const Config& config) {
  const auto admin = SplitHostPort(config.admin_api_address);
  const auto client = SplitHostPort(config.grpc_api_address);
  if (!admin || !client) return false;
  const bool listens_on_all = client->host == "[::]" || (client->host == "0.0.0.0" && !admin->host.starts_with('['));
  if (!IsLoopback(admin->host) && !listens_on_all && admin->host != client->host) return false;
  const TlsFiles admin_tls = AdminTlsFiles(config);
  const TlsFiles client_tls = ClientTlsFiles(config);
  return !client_tls.enabled() || client_tls.ca.empty() || (admin_tls.enabled() && admin_tls.ca == client_tls.ca);
}

access::Setup SetupOf(const Config& config) {
  const std::vector<access::Login> logins = LoginsOf(config);
  const auto is_lenient = [](const access::Login& login) {
    return login.source == access::Login::Source::kLenientTable;
  };
  const bool checks_passwords = !logins.empty() && std::ranges::none_of(logins, is_lenient);
  return {.has_logins = !logins.empty(),
          .checks_passwords = checks_passwords,
          .admin_login = AdminLoginOf(config, checks_passwords),
          .demands_secret = config.raft.raft_secret_strict.value_or(false),
          .demands_node_certificates = DemandsNodeCertificates(config.raft),
          .admin_callers_reach_clients = AdminCallersReachClients(config)};
}

}  // namespace

std::vector<access::Login> LoginsOf(const Config& config) {
  using Source = access::Login::Source;
  const auto alternate_in = [&config](const std::optional<std::string>& file) {
    const auto found = config.alternate_passwords.find(file.value_or(""));
    return found == config.alternate_passwords.end() ? "" : found->second;
  };
  std::vector<access::Login> logins;
  if (config.grpc_api_user && config.grpc_api_password) {
    logins.push_back({*config.grpc_api_user, *config.grpc_api_password, false, Source::kApiUser,
                      alternate_in(config.grpc_api_password_file)});
  }
  const Source source = config.grpc_auth.strict ? Source::kStrictTable : Source::kLenientTable;
  for (const Credential& credential : config.grpc_auth.credentials) {
    logins.push_back({credential.username, credential.password.value_or(""),
                      credential.read_only || credential.status_only, source, alternate_in(credential.password_file),
                      credential.status_only});
  }
  return logins;
}

access::GateOptions GateOptionsOf(const Config& config) {
  constexpr std::uint64_t kSecondsMax = UINT64_MAX / 1000;
  access::GateOptions options{.setup = SetupOf(config),
                              .logins = LoginsOf(config),
                              .accepted_secrets = config.raft.raft_accepted_secrets,
                              .own_secret = config.raft.raft_secret};
  if (const auto seconds = config.grpc_api_token_ttl_secs)
    options.token_ttl_ms = std::min(*seconds, kSecondsMax) * 1000;
  return options;
}

access::Report DescribeAccess(const Config& config) {
  const access::Setup setup = SetupOf(config);
  const std::array reach{ReachOf(config, config.grpc_api_address, ClientTlsFiles(config)), RaftReachOf(config.raft),
                         ReachOf(config, config.admin_api_address, AdminTlsFiles(config))};
  access::Report report = access::Describe(setup, reach);
  report.settings = access::SettingsOf(setup, reach, LoginsOf(config));
  for (access::Warning& warning : ConfigWarnings(config)) report.warnings.push_back(std::move(warning));
  return report;
}

std::vector<access::Warning> ConfigWarnings(const Config& config) {
  std::vector<access::Warning> warnings;
  for (const auto& [key, remedy] : config.ignored_security_keys) {
    warnings.push_back({"configuration key `" + key + "` is not used and was ignored", remedy});
  }
  for (const auto& [port, tls] : {std::pair{"gRPC", ClientTlsFiles(config)}, {"Http API", AdminTlsFiles(config)}}) {
    if (tls.cert.empty() == tls.key.empty()) continue;
    warnings.push_back(
        {std::string(port) + " TLS is off: only one of " + tls.cert_setting + " and " + tls.key_setting + " is set",
         "Set both, or neither."});
  }
  if (config.raft.raft_tls_port.has_value() != config.raft.raft_tls_server_cert.has_value()) {
    warnings.push_back({"the raft TLS port is off: only one of `raft_tls_port` and `raft_tls_server_cert` is set",
                        "Set both, or neither."});
  }
  return warnings;
}

std::string WhyMemberControlIsRefused(const Config& config) {
  const access::Reach reach = ReachOf(config, config.admin_api_address, AdminTlsFiles(config));
  if (reach.is_loopback || reach.needs_certificate || SetupOf(config).admin_login != access::AdminLogin::kNone)
    return "";
  return "this port is open to the network: let `admin_api_address` be on 127.0.0.1, or ask for certificates with "
         "`admin_tls_client_ca`, or for a login with `admin_api_login`";
}

}  // namespace metasrv::server
