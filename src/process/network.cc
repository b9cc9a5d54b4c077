#include "process/network.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <set>
#include <utility>

#include "common/result.h"
#include "config/access.h"
#include "config/raft_tls.h"
#include "config/start_check.h"
#include "io/real/posix/bind_port.h"
#include "io/real/posix/socket_dialer.h"
#include "io/real/posix/socket_listener.h"
#include "logging/log.h"
#include "process/file_limit.h"

namespace metasrv {
namespace {

using logging::LogInfo;
using logging::LogWarn;
using server::BoundPort;
using server::PortName;
using BoundSockets = std::expected<std::vector<int>, std::string>;

// Binds `address` on the first call and stores the sockets in `kept`. Returns duplicates of them for the listener.
BoundSockets BindAndKeep(const Endpoint& address, AdminSockets& kept) {
  if (kept.empty()) {
    ASSIGN_OR_RETURN(const auto bound, io::BindPort({address.host}, address.port));
    kept = bound;
  }
  return io::DuplicateSockets(kept);
}

// Requires: `address` is in its normal form.
Endpoint EndpointOf(const std::string& address) { return SplitHostPort(address).value(); }

}  // namespace

// Describes how to listen on one port.
struct Network::PortPlan {
  Endpoint address;
  std::string setting;  // the configuration key of the address, for error messages
  std::string failure;  // the prefix of each error message
  config::TlsFiles tls = {};
  TlsWatch::Check check_tls = {};  // validates replaced files; if empty, CheckTlsFiles does
  bool plain_text_too = false;     // the port accepts plaintext as well as TLS
};

Network::Result<BoundPort> Network::Bind(PortName port) {
  switch (port) {
    case PortName::kRaft: return BindRaft();
    case PortName::kRaftTls: return BindRaftTls();
    case PortName::kAdmin: return BindAdmin();
    case PortName::kMetrics: return BindMetrics();
    case PortName::kClient: break;
  }
  return BindClient();
}

Network::Result<BoundPort> Network::BindRaft() {
  const config::RaftConfig& raft = config_.raft;
  const PortPlan plan{.address = {raft.raft_listen_host, raft.raft_api_port},
                      .setting = NameOf(config_, "raft_config.raft_listen_host") + " and " +
                                 NameOf(config_, "raft_config.raft_api_port"),
                      .failure = "bind raft service",
                      .tls = config::RaftTlsFiles(raft),
                      .check_tls = [raft] { return config::CheckRaftTls(raft, config::PeerRole::kMember); },
                      .plain_text_too = raft.raft_tls_optional};
  auto bound = Listen(PortName::kRaft, plan);
  if (!bound) return bound;
  if (plan.tls.enabled()) LogInfo("Raft TLS enabled");
  if (plan.tls.enabled() && plan.plain_text_too) {
    LogWarn("Raft TLS is optional: plain text is spoken, too; unset `raft_tls_optional` when every node has TLS");
  }
  LogInfo("Start raft service listening on: " + ToString(plan.address));
  return bound;
}

Network::Result<BoundPort> Network::BindRaftTls() {
  const auto advertised = config::RaftTlsAdvertiseAddress(config_.raft);
  if (!advertised) return BoundPort();
  const PortPlan plan{.address = {config_.raft.raft_listen_host, advertised->port},
                      .setting = NameOf(config_, "raft_config.raft_tls_port"),
                      .failure = "bind raft service",
                      .tls = config::RaftTlsPortFiles(config_.raft)};
  auto bound = Listen(PortName::kRaftTls, plan);
  if (bound) LogInfo("Start raft TLS service listening on: " + ToString(plan.address));
  return bound;
}

Network::Result<BoundPort> Network::BindAdmin() {
  const std::string failure = "Failed to start http server";
  const auto address = config::NormalListenAddress(config_.admin_api_address);
  if (!address) return std::unexpected(failure + ": " + address.error());
  const PortPlan plan{.address = EndpointOf(*address),
                      .setting = NameOf(config_, "admin_api_address"),
                      .failure = failure,
                      .tls = config::AdminTlsFiles(config_),
                      .plain_text_too = config_.api_tls_optional};
  auto bound = Listen(PortName::kAdmin, plan);
  if (!bound) return bound;
  if (plan.tls.enabled()) {
    LogInfo("Http API TLS enabled");
  } else {
    LogWarn("Http API TLS not set");
  }
  if (config::ServesNetworkWithoutToken(config_)) {
    LogWarn("Http API at " + config_.admin_api_address +
            " serves requests without an accepted token: configure [admin_auth] with `strict = true` (SECURITY.md)");
  }
  LogInfo("HTTP API server listening on " + config_.admin_api_address);
  return bound;
}

// An old configuration key must never keep a node from starting (config-and-cli.md §2.4), so an error is only logged as
// a warning.
Network::Result<BoundPort> Network::BindMetrics() {
  if (!config_.metric_api_address) return BoundPort();
  const std::string failure = "`metric_api_address` is not served";
  const auto address = config::NormalListenAddress(*config_.metric_api_address);
  auto bound = address
                   ? Listen(PortName::kMetrics, {EndpointOf(*address), NameOf(config_, "metric_api_address"), failure})
                   : std::unexpected(failure + ": " + address.error());
  if (bound) return bound;
  LogWarn(bound.error());
  return BoundPort();
}

Network::Result<BoundPort> Network::BindClient() {
  const auto address = SplitHostPort(config_.grpc_api_address);
  if (!address) return std::unexpected("invalid socket address syntax while parsing " + config_.grpc_api_address);
  const PortPlan plan{.address = *address,
                      .setting = NameOf(config_, "grpc_api_address"),
                      .failure = "Databend meta service error",
                      .tls = config::ClientTlsFiles(config_),
                      .plain_text_too = config_.api_tls_optional};
  auto bound = Listen(PortName::kClient, plan);
  if (!bound) return bound;
  if (plan.tls.enabled()) LogInfo("gRPC TLS enabled");
  if (plan.tls.enabled() && plan.plain_text_too) {
    LogWarn("The client and admin ports also allow plain text; unset `api_tls_optional` when every client has TLS");
  }
  LogInfo("Databend meta server listening on " + config_.grpc_api_address);
  return bound;
}

// The raft ports bind the addresses on which the access policy rests, and do not look their host up again.
BoundSockets Network::BindSockets(PortName port, const Endpoint& address) {
  if (port == PortName::kAdmin) return BindAndKeep(address, admin_sockets_);
  if (port != PortName::kRaft && port != PortName::kRaftTls) return io::BindPort({address.host}, address.port);
  ASSIGN_OR_RETURN(const auto addresses, config_.raft_listen_addresses);
  return io::BindPort(addresses, address.port);
}

Network::Result<BoundPort> Network::Listen(PortName port, const PortPlan& plan) {
  Result<io::SocketSecurity> security;
  if (plan.tls.enabled()) {
    const bool is_http = port == PortName::kAdmin || port == PortName::kMetrics;
    const TlsWatch::Check check_files = [files = plan.tls] { return config::CheckTlsFiles(files); };
    security = StartTlsWatch(plan.tls, TlsWatch::Side::kServer, is_http ? "http/1.1" : "h2",
                             plan.check_tls ? plan.check_tls : check_files);
    if (!security) return std::unexpected(plan.failure + ": " + security.error());
    security->plain_text_too = plan.plain_text_too;
  }
  const std::string address = ToString(plan.address);
  BoundSockets files = BindSockets(port, plan.address);
  if (!files) {
    return std::unexpected(plan.failure + ": cannot listen on " + address + ", " + plan.setting + ": " + files.error());
  }
  const auto log = [address](const std::string& line) { LogWarn("port " + address + " " + line); };
  return BoundPort{std::make_unique<io::SocketListener>(sockets_, *std::move(files), *std::move(security), log),
                   ConnectionLimits(port, clients_max_)};
}

// The raft ports of peers are dialled with mutual TLS, in plaintext, or, while TLS is optional, with both in turn.
Network::Result<server::Dialers> Network::MakeDialers() {
  const config::RaftConfig& raft = config_.raft;
  const auto check = [raft] { return config::CheckRaftDialling(raft); };
  server::Dialers dialers;
  if (const config::TlsFiles files = config::RaftTlsDialFiles(raft); !files.ca.empty()) {
    ASSIGN_OR_RETURN(const auto security, StartTlsWatch(files, TlsWatch::Side::kClient, "h2", check));
    dialers.tls_port = AddDialer(security, raft.raft_tls_client_domain_name.value_or(""));
  }
  if (const config::TlsFiles files = config::RaftTlsFiles(raft); files.enabled()) {
    ASSIGN_OR_RETURN(const auto security, StartTlsWatch(files, TlsWatch::Side::kClient, "h2", check));
    dialers.raft_port.push_back(AddDialer(security, raft.raft_tls_domain));
  }
  if (!config::DemandsNodeCertificates(raft)) dialers.raft_port.push_back(AddDialer({}));
  return dialers;
}

io::Dialer* Network::AddDialer(io::SocketSecurity security, std::string server_name) {
  security.server_name = std::move(server_name);
  return dialers_.emplace_back(std::make_unique<io::SocketDialer>(sockets_, std::move(security))).get();
}

Network::Result<io::SocketSecurity> Network::StartTlsWatch(const config::TlsFiles& files, TlsWatch::Side side,
                                                           const std::string& protocol, TlsWatch::Check check) {
  ASSIGN_OR_RETURN(auto started,
                   TlsWatch::Start(files, side, protocol, config::NamesOfNode(config_), std::move(check)));
  const std::shared_ptr<TlsWatch> watch = std::move(started);
  const io::MutexLock lock(mutex_);
  watches_.push_back(watch);
  return io::SocketSecurity{.credentials = [watch] { return watch->CurrentCredentials(); }};
}

std::vector<std::string> Network::CertificateProblems() {
  std::set<std::string> problems;  // a set, because ports may share their files
  const io::MutexLock lock(mutex_);
  for (const auto& watch : watches_) {
    if (auto problem = watch->problem()) problems.insert(*std::move(problem));
  }
  return {problems.begin(), problems.end()};
}

std::vector<server::access::CertificateExpiry> Network::Certificates() {
  using End = server::access::CertificateExpiry;
  std::vector<End> expiries;
  const io::MutexLock lock(mutex_);
  for (const auto& watch : watches_) {
    for (const End& end : watch->expiries()) {
      const auto known = std::ranges::find(expiries, end.file, &End::file);
      if (known == expiries.end()) {
        expiries.push_back(end);
      } else if (end.not_after < known->not_after) {
        *known = end;
      }
    }
  }
  return expiries;
}

}  // namespace metasrv
