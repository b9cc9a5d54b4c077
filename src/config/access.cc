#include "config/access.h"

#include <algorithm>

#include "config/raft_tls.h"
#include "config/start_check.h"
#include "io/real/posix/socket_address.h"

namespace metasrv::config {
namespace {

// Returns what a port binds for `address`, an IP address with a port.
server::access::ListenAddresses ListenAddressesOf(const std::string& address) {
  server::access::ListenAddresses listen;
  for (const sockaddr_storage& parsed : io::ParseAddress(SplitHostPort(address).value_or(Endpoint()).host, 0))
    listen.addresses.push_back(io::HostText(parsed));
  return listen;
}

server::access::ListenAddresses RaftAddressesOf(const Config& config) {
  return {config.raft_listen_addresses.value_or(std::vector<std::string>())};
}

server::access::Tls TlsOf(bool is_on, bool is_optional) {
  if (!is_on) return server::access::Tls::kOff;
  return is_optional ? server::access::Tls::kOptional : server::access::Tls::kRequired;
}

server::access::Reach ReachOf(const Config& config, const std::string& address, const TlsFiles& tls) {
  return {ListenAddressesOf(address).is_loopback(), tls.enabled() && !tls.ca.empty(),
          TlsOf(tls.enabled(), config.api_tls_optional)};
}

// The TLS listener of `raft_tls_port` counts only as optional TLS, because the main raft port still accepts plaintext.
server::access::Reach RaftReachOf(const Config& config) {
  const RaftConfig& raft = config.raft;
  const bool is_demanded = DemandsNodeCertificates(raft);
  const bool has_tls = RaftTlsFiles(raft).enabled() || RaftTlsAdvertiseAddress(raft).has_value();
  return {RaftAddressesOf(config).is_loopback(), is_demanded, TlsOf(has_tls, !is_demanded)};
}

bool IsAdminPortPrivate(const Config& config) {
  const server::access::Reach reach = ReachOf(config, config.admin_api_address, AdminTlsFiles(config));
  return reach.is_loopback || reach.needs_certificate;
}

server::access::TokenCheck TokenCheckOf(const Config& config) {
  if (!config.admin_auth.is_present) return server::access::TokenCheck::kOff;
  return config.admin_auth.strict ? server::access::TokenCheck::kStrict : server::access::TokenCheck::kLenient;
}

// By default, control requests need a login if passwords are checked, unless the admin port is private or demands
// tokens.
server::access::AdminLogin AdminLoginOf(const Config& config, bool checks_passwords) {
  if (config.admin_api_login == "all") return server::access::AdminLogin::kAll;
  const bool by_default =
      checks_passwords && !IsAdminPortPrivate(config) && TokenCheckOf(config) != server::access::TokenCheck::kStrict;
  const bool for_control = config.admin_api_login ? config.admin_api_login == "orders" : by_default;
  return for_control ? server::access::AdminLogin::kControlRequests : server::access::AdminLogin::kNone;
}

// Returns whether every caller of the admin port can also connect to the client port, and false in case of doubt.
// Firewalls are not considered.
bool AdminCallersReachClients(const Config& config) {
  const server::access::ListenAddresses admin = ListenAddressesOf(config.admin_api_address);
  if (admin.addresses.empty() || !ListenAddressesOf(config.grpc_api_address).Admits(admin.addresses.front()))
    return false;
  const TlsFiles admin_tls = AdminTlsFiles(config);
  const TlsFiles client_tls = ClientTlsFiles(config);
  return !client_tls.enabled() || client_tls.ca.empty() || (admin_tls.enabled() && admin_tls.ca == client_tls.ca);
}

server::access::Setup SetupOf(const Config& config) {
  const std::vector<server::access::Login> logins = LoginsOf(config);
  const auto is_lenient = [](const server::access::Login& login) {
    return login.source == server::access::Login::Source::kLenientTable;
  };
  const bool checks_passwords = !logins.empty() && std::ranges::none_of(logins, is_lenient);
  return {.has_logins = !logins.empty(),
          .checks_passwords = checks_passwords,
          .admin_login = AdminLoginOf(config, checks_passwords),
          .demands_secret = config.raft.raft_secret_strict.value_or(config.raft.raft_secret.has_value()),
          .demands_node_certificates = DemandsNodeCertificates(config.raft),
          .admin_callers_reach_clients = AdminCallersReachClients(config),
          .is_admin_port_private = IsAdminPortPrivate(config),
          .token_check = TokenCheckOf(config)};
}

}  // namespace

std::vector<server::access::Login> LoginsOf(const Config& config) {
  using Source = server::access::Login::Source;
  std::vector<server::access::Login> logins;
  if (config.grpc_api_user && config.grpc_api_password) {
    logins.push_back({*config.grpc_api_user, *config.grpc_api_password, false, Source::kApiUser});
  }
  const Source source = config.grpc_auth.strict ? Source::kStrictTable : Source::kLenientTable;
  for (const Credential& credential : config.grpc_auth.credentials) {
    logins.push_back({credential.username, credential.password.value_or(""),
                      credential.read_only || credential.status_only, source, credential.status_only});
  }
  return logins;
}

std::vector<server::access::AdminToken> AdminTokensOf(const Config& config) {
  std::vector<server::access::AdminToken> tokens;
  for (const AdminTokenConfig& token : config.admin_auth.tokens) tokens.push_back({token.name, token.token});
  return tokens;
}

std::vector<std::string> NamesOfNode(const Config& config) {
  std::vector<std::string> names = {config.raft.raft_advertise_host, config.raft.raft_listen_host,
                                    DefaultConfig().raft.raft_advertise_host};
  if (config.grpc_api_advertise_host) names.push_back(*config.grpc_api_advertise_host);
  return names;
}

server::access::GateOptions GateOptionsOf(const Config& config) {
  constexpr std::uint64_t kSecondsMax = UINT64_MAX / 1000;
  server::access::GateOptions options{.setup = SetupOf(config),
                                      .logins = LoginsOf(config),
                                      .admin_tokens = AdminTokensOf(config),
                                      .accepted_secrets = config.raft.raft_accepted_secrets,
                                      .own_secret = config.raft.raft_secret,
                                      .raft_addresses = RaftAddressesOf(config),
                                      .own_names = NamesOfNode(config)};
  if (const auto seconds = config.grpc_api_token_ttl_secs)
    options.token_ttl_ms = std::min(*seconds, kSecondsMax) * 1000;
  return options;
}

server::access::Report DescribeAccess(const Config& config) {
  const server::access::Setup setup = SetupOf(config);
  const std::array reach{ReachOf(config, config.grpc_api_address, ClientTlsFiles(config)), RaftReachOf(config),
                         ReachOf(config, config.admin_api_address, AdminTlsFiles(config))};
  server::access::Report report = server::access::Describe(setup, reach);
  report.settings = server::access::SettingsOf(setup, reach, LoginsOf(config), AdminTokensOf(config));
  return report;
}

bool ServesNetworkWithoutToken(const Config& config) {
  const server::access::Setup setup = SetupOf(config);
  if (setup.token_check == server::access::TokenCheck::kOff)
    return !setup.is_admin_port_private && setup.admin_login != server::access::AdminLogin::kAll;
  return setup.token_check == server::access::TokenCheck::kLenient &&
         !ListenAddressesOf(config.admin_api_address).is_loopback();
}

std::string WhyMemberControlIsRefused(const Config& config) {
  const server::access::Setup setup = SetupOf(config);
  if (setup.is_admin_port_private || setup.admin_login != server::access::AdminLogin::kNone ||
      setup.token_check == server::access::TokenCheck::kStrict)
    return "";
  return "this port is open to the network: let `admin_api_address` be on 127.0.0.1, or ask for certificates with "
         "`admin_tls_client_ca`, for a login with `admin_api_login`, or for a token with [admin_auth]";
}

}  // namespace metasrv::config
