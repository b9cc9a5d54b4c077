#include "config/site.h"

#include <algorithm>
#include <filesystem>

#include "config/access.h"
#include "config/raft_tls.h"
#include "config/settings.h"
#include "config/start_check.h"

namespace metasrv::config {
namespace {

// Advice uses absolute paths, because the operator's shell has a different working directory from the service.
std::string Absolute(const std::string& path) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  return error ? path : absolute.string();
}

std::string PathWord(const std::string& path) { return ShellWord(Absolute(path)); }

// Adds the flags for a login that may write, preferring one whose password is in a file.
void AddLogin(const Config& config, Site::Port& port) {
  std::optional<std::string> user = config.grpc_api_user;
  std::optional<std::string> file = config.grpc_api_password_file;
  for (const Credential& credential : config.grpc_auth.credentials) {
    if (credential.read_only || credential.status_only || file || (user && !credential.password_file)) continue;
    user = credential.username;
    file = credential.password_file;
  }
  if (!user) return;
  port.flags += " --user " + ShellWord(*user) + (file ? " --password-file " + PathWord(*file) : "");
  port.needs_password = !file;
}

// The configuration need not name the issuer of a port's certificate, so the tool trusts that certificate itself.
client::Access TlsAccessOf(const Config& config, const TlsFiles& tls, const std::string& host) {
  if (!tls.enabled()) return {};
  client::Access access{.tls_ca = tls.cert,
                        .tls_domain = NameInCertificate(tls.cert).value_or(std::string(WithoutBrackets(host)))};
  for (TlsFiles own : {tls, RaftTlsFiles(config.raft)}) {
    own.ca = tls.ca;
    if (tls.ca.empty() || !own.enabled() || !CheckPeerTlsFiles(own, PeerRole::kCaller)) continue;
    access.tls_cert = own.cert;
    access.tls_key = own.key;
  }
  return access;
}

Endpoint AddressOf(const Config& config, const std::string& listen) {
  Endpoint address = SplitHostPort(listen).value_or(Endpoint());
  if (address.host == "0.0.0.0" || address.host == "[::]") address.host = config.raft.raft_advertise_host;
  return address;
}

Site::Port PortOf(const Config& config, const std::string& listen, const TlsFiles& tls, bool needs_login) {
  const Endpoint address = AddressOf(config, listen);
  const client::Access access = TlsAccessOf(config, tls, address.host);
  Site::Port port{ToString(address)};
  if (tls.enabled()) {
    port.flags =
        " --grpc-tls-ca-cert " + PathWord(access.tls_ca) + " --grpc-tls-domain-name " + ShellWord(access.tls_domain);
  }
  if (!access.tls_cert.empty()) {
    port.variables =
        "METACTL_TLS_CERT=" + PathWord(access.tls_cert) + " METACTL_TLS_KEY=" + PathWord(access.tls_key) + " ";
  }
  if (needs_login) AddLogin(config, port);
  return port;
}

client::Access AccessOf(const Config& config, const std::string& listen, const TlsFiles& tls) {
  const std::string host = AddressOf(config, listen).host;
  client::Access access = TlsAccessOf(config, tls, host);
  // With the nodes' CA, the tool also reaches the other members.
  const RaftConfig& raft = config.raft;
  if (tls.enabled() && tls.cert == raft.raft_tls_cert && !raft.raft_tls_ca.empty()) {
    access.tls_ca = raft.raft_tls_ca;
    if (!raft.raft_tls_domain.empty() || host == raft.raft_advertise_host) access.tls_domain = raft.raft_tls_domain;
  }
  const std::vector<server::access::Login> logins = LoginsOf(config);
  if (logins.empty()) return access;
  const server::access::Login& login = *std::ranges::max_element(logins, {}, &server::access::Login::role);
  if (login.is_status_only) return access;
  access.user = login.user;
  access.password = login.password;
  return access;
}

// Returns whether the configuration file alone describes how to reach the ports. The operator's shell does not have the
// service's flags, environment variables or working directory.
bool IsDescribedByFile(const Config& config) {
  for (const auto& [key, source] : config.sources) {
    const bool locates_port = key.contains("api_address") || key.contains("raft_advertise") || key.contains("_tls_");
    if (locates_port && source.kind != ValueSource::Kind::kFile) return false;
  }
  const auto is_absolute = [](const std::string& path) { return path.starts_with('/'); };
  return !config.config_file.empty() && std::ranges::all_of(NamedFiles(config), is_absolute);
}

}  // namespace

Site SiteOf(const Config& config) {
  const server::access::Setup setup = GateOptionsOf(config).setup;
  Site site{.directory = config.raft.raft_dir,
            .admin = PortOf(config, config.admin_api_address, AdminTlsFiles(config),
                            setup.admin_login != server::access::AdminLogin::kNone),
            .client = PortOf(config, config.grpc_api_address, ClientTlsFiles(config), setup.has_logins),
            .context_file = IsDescribedByFile(config) ? Absolute(config.config_file) : "",
            .archive_url = config.backup.url,
            .archive_key_file = config.backup.key_file.value_or("")};
  if (!server::access::AcceptsAdminPasswords(setup)) site.admin.flags += " --admin-token-file TOKEN_FILE";
  if (AdminTlsFiles(config).enabled()) site.admin.address.insert(0, "https://");
  return site;
}

client::Context ContextOf(const Config& config) {
  const Site site = SiteOf(config);
  client::Context context{.endpoints = site.client.address,
                          .admin_address = (AdminTlsFiles(config).enabled() ? "" : "http://") + site.admin.address,
                          .access = AccessOf(config, config.grpc_api_address, ClientTlsFiles(config)),
                          .admin_access = AccessOf(config, config.admin_api_address, AdminTlsFiles(config)),
                          .archive = site.archive_url};
  if (!config.admin_auth.tokens.empty()) context.admin_access->admin_token = config.admin_auth.tokens.front().token;
  if (!site.archive_key_file.empty()) context.key_files = {site.archive_key_file};
  return context;
}

}  // namespace metasrv::config
