#include "server/config/site.h"

#include <filesystem>

#include "server/config/access.h"
#include "server/config/raft_tls.h"
#include "server/config/start_check.h"

namespace metasrv::server {
namespace {

// The operator's shell has another working directory than the service.
std::string PathWord(const std::string& path) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  return ShellWord(error ? path : absolute.string());
}

// A login that may write, and preferably one whose password is in a file.
void AddLogin(const Config& config, Site::Port& port) {
  std::optional<std::string> user = config.grpc_api_user;
  std::optional<std::string> file = config.grpc_api_password_file;
  for (const Credential& credential : config.grpc_auth.credentials) {
    if (credential.read_only || file || (user && !credential.password_file)) continue;
    user = credential.username;
    file = credential.password_file;
  }
  if (!user) return;
  port.flags += " --user " + ShellWord(*user) + (file ? " --password-file " + PathWord(*file) : "");
  port.needs_password = !file;
}

// The configuration need not name the issuer of a port's certificate, so the tool trusts that certificate itself.
void AddTls(const Config& config, const TlsFiles& tls, const std::string& host, Site::Port& port) {
  port.flags += " --grpc-tls-ca-cert " + PathWord(tls.cert) + " --grpc-tls-domain-name " +
                ShellWord(NameInCertificate(tls.cert).value_or(std::string(WithoutBrackets(host))));
  if (tls.ca.empty()) return;
  for (TlsFiles own : {tls, RaftTlsFiles(config.raft)}) {
    own.ca = tls.ca;
    if (!own.enabled() || !CheckPeerTlsFiles(own, PeerRole::kCaller)) continue;
    port.variables = "METACTL_TLS_CERT=" + PathWord(own.cert) + " METACTL_TLS_KEY=" + PathWord(own.key) + " ";
  }
}

Site::Port PortOf(const Config& config, const std::string& listen, const TlsFiles& tls, bool needs_login) {
  Endpoint address = SplitHostPort(listen).value_or(Endpoint());
  if (address.host == "0.0.0.0" || address.host == "[::]") address.host = config.raft.raft_advertise_host;
  Site::Port port{ToString(address)};
  if (tls.enabled()) AddTls(config, tls, address.host, port);
  if (needs_login) AddLogin(config, port);
  return port;
}

// TLS may have come from flags or variables, which the operator's shell does not have.
std::string ServerFlagsOf(const Config& config) {
  const RaftConfig& raft = config.raft;
  std::string flags = config.config_file.empty() ? "" : " -c " + PathWord(config.config_file);
  if (!RaftTlsFiles(raft).enabled()) return flags;
  flags += " --raft-tls-cert " + PathWord(raft.raft_tls_cert) + " --raft-tls-key " + PathWord(raft.raft_tls_key) +
           " --raft-tls-ca " + PathWord(raft.raft_tls_ca);
  return raft.raft_tls_domain.empty() ? flags : flags + " --raft-tls-domain " + ShellWord(raft.raft_tls_domain);
}

}  // namespace

Site SiteOf(const Config& config) {
  const access::Setup setup = GateOptionsOf(config).setup;
  Site site{.directory = config.raft.raft_dir,
            .admin = PortOf(config, config.admin_api_address, AdminTlsFiles(config),
                            setup.admin_login != access::AdminLogin::kNone),
            .client = PortOf(config, config.grpc_api_address, ClientTlsFiles(config), setup.has_logins),
            .server_flags = ServerFlagsOf(config),
            .archive_url = config.backup.url,
            .archive_key_file = config.backup.key_file.value_or("")};
  if (AdminTlsFiles(config).enabled()) site.admin.address.insert(0, "https://");
  return site;
}

}  // namespace metasrv::server
