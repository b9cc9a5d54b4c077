#include "config/raft_tls.h"

#include <utility>

#include "common/refusals.h"
#include "common/result.h"

namespace metasrv::config {
namespace {

using Checked = std::expected<void, std::string>;
using io::ConnectionFault;

// The others look for this name in the certificate, and would say nothing but that they can not connect.
Checked CheckName(const RaftConfig& config) {
  const bool has_domain = !config.raft_tls_domain.empty();
  const std::string name =
      has_domain ? config.raft_tls_domain : std::string(WithoutBrackets(config.raft_advertise_host));
  ASSIGN_OR_RETURN(const auto fits, IsCertificateFor(config.raft_tls_cert, name));
  if (fits) return {};
  const std::string problem = "the certificate " + config.raft_tls_cert + " is not for the name " + name;
  if (has_domain) return std::unexpected(problem + ", which `raft_tls_domain` demands of every node");
  return std::unexpected(problem + ", under which the other nodes dial this one (`raft_advertise_host`); " +
                         "have it made for that name, or set `raft_tls_domain` to a name that all certificates bear");
}

// A peer gives two refusals the same status code, so only their markers tell them apart (common/refusals.h).
std::string RemedyOfRefusal(const std::string& reason) {
  if (reason.contains(kNodeHasLogin))
    return "name the configuration file with -c, or log in with --username and --password";
  if (reason.contains(kRaftSecretErrorPrefix))
    return "that node runs, but does not accept the `raft_secret` here: give both the same one, or add this one to its "
           "`raft_accepted_secrets`";
  return "";
}

std::string RemedyOfCertificate(const RaftConfig& config, ConnectionFault fault) {
  if (config.raft_tls_client_root_ca_cert && !RaftTlsFiles(config).enabled()) {
    return "that node's `raft_tls_server_cert` must come from `raft_tls_client_root_ca_cert`, and be for "
           "`raft_tls_client_domain_name` or else for its host";
  }
  if (fault == ConnectionFault::kUntrusted)
    return "none of the authorities in " + config.raft_tls_ca + " (`raft_tls_ca`) vouches for that node's certificate";
  return config.raft_tls_domain.empty()
             ? "that node's certificate is not for the host that was dialled; see `raft_tls_domain`"
             : "that node's certificate is not for " + config.raft_tls_domain + " (`raft_tls_domain`)";
}

std::string RemedyOf(const RaftConfig& config, const std::string& reason, ConnectionFault fault) {
  using enum ConnectionFault;
  switch (fault) {
    case kUnresolvedName: return "correct the name, or add it to DNS or /etc/hosts";
    case kPortClosed: return "does that node run, and is this its `raft_api_port`?";
    case kClosedByPeer:
    case kSpeaksTls:
      if (RaftTlsFiles(config).enabled())
        return "does that node refuse the certificate " + config.raft_tls_cert + "? Its log tells why";
      return "if that node has TLS between nodes, this one needs `raft_tls_cert`, `raft_tls_key` and `raft_tls_ca`, "
             "too";
    case kSpeaksPlain:
      return "that node has no TLS between nodes: set `raft_tls_cert`, `raft_tls_key` and `raft_tls_ca` there, too";
    case kSpeaksHttp1: return "that is an admin port: name the node's `raft_api_port`";
    case kUntrusted:
    case kWrongName: return RemedyOfCertificate(config, fault);
    case kUnknownCall: return "is that a port for clients? Name the node's `raft_api_port`";
    case kTlsFailed:
    case kOther: break;
  }
  return RemedyOfRefusal(reason);
}

}  // namespace

TlsFiles RaftTlsFiles(const RaftConfig& config) {
  return {config.raft_tls_cert, config.raft_tls_key, config.raft_tls_ca,
          "`raft_tls_cert`",    "`raft_tls_key`",    "`raft_tls_ca`"};
}

bool DemandsNodeCertificates(const RaftConfig& config) {
  return RaftTlsFiles(config).enabled() && !config.raft_tls_optional;
}

std::optional<Endpoint> RaftTlsAdvertiseAddress(const RaftConfig& config) {
  if (!config.raft_tls_port || !config.raft_tls_server_cert) return std::nullopt;
  return Endpoint{config.raft_advertise_host, static_cast<std::uint16_t>(*config.raft_tls_port)};
}

TlsFiles RaftTlsPortFiles(const RaftConfig& config) {
  return {config.raft_tls_server_cert.value_or(""),
          config.raft_tls_server_key.value_or(""),
          DemandsNodeCertificates(config) ? config.raft_tls_ca : "",
          "`raft_tls_server_cert`",
          "`raft_tls_server_key`",
          "`raft_tls_ca`"};
}

TlsFiles RaftTlsDialFiles(const RaftConfig& config) {
  TlsFiles files = RaftTlsFiles(config);
  files.ca = config.raft_tls_client_root_ca_cert.value_or("");
  files.ca_setting = "`raft_tls_client_root_ca_cert`";
  return files;
}

Checked CheckRaftDialling(const RaftConfig& config) {
  if (auto checked = CheckAuthorities(RaftTlsDialFiles(config)); !checked) {
    return std::unexpected("raft TLS: " + checked.error());
  }
  return CheckRaftTls(config, PeerRole::kMember);
}

Checked CheckRaftTls(const RaftConfig& config, PeerRole role) {
  const TlsFiles files = RaftTlsFiles(config);
  if (!files.enabled()) return {};
  auto checked = CheckPeerTlsFiles(files, role);
  if (checked && role == PeerRole::kMember) checked = CheckName(config);
  if (!checked) return std::unexpected("raft TLS: " + checked.error());
  return {};
}

std::string ExplainUnreachable(const RaftConfig& config, std::string reason, ConnectionFault fault, bool has_worked) {
  // A peer that has stopped causes these too, so after a working connection they are no sign of a wrong setting.
  if (has_worked && (fault == ConnectionFault::kClosedByPeer || fault == ConnectionFault::kPortClosed)) return reason;
  const std::string remedy = RemedyOf(config, reason, fault);
  return remedy.empty() ? reason : std::move(reason) + " (" + remedy + ")";
}

}  // namespace metasrv::config
