#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "backup/writer/options.h"
#include "net/intake.h"
#include "net/server_session.h"
#include "node/options.h"
#include "rpc/peer_transport.h"
#include "server/access/exposure.h"
#include "server/access/gate.h"
#include "server/api/meta_api.h"
#include "server/top/tracker.h"

namespace metasrv::server {

struct GrpcPortOptions {
  net::ServerOptions session = {};
  std::size_t intake_bytes = std::size_t{40} << 20U;  // of requests that are arriving
  net::PortLimits limits = {};
};

// What a node does instead of a bootstrap when the archive holds an earlier cluster.
enum class IfEmpty : std::uint8_t { kStart, kRefuse, kRestore };

struct ArchiveOptions {
  archive::ArchiverOptions archiver;
  IfEmpty if_empty = IfEmpty::kStart;
};

// What a Server does, free of files and sockets. The program derives it from the configuration, and a seed draws it.
struct ServerOptions {
  node::NodeOptions node = {};
  // Why this configuration must not run a member that has peers; empty: it may.
  std::string refusal_with_peers = {};
  rpc::PeerTransportOptions peers = {};
  GrpcPortOptions raft_port = {};
  GrpcPortOptions client_port = {};
  ClientLimits client_limits = {};
  std::size_t batch_bytes = std::size_t{64} << 10U;  // of a long answer, made at once
  std::size_t top_bytes = top::Tracker::kBytesMax;
  access::GateOptions gate = {};               // without the scopes of tokens
  std::optional<ArchiveOptions> archive = {};  // none: it is off
  Duration stop_wait = {};                     // at most, for a quorum without this node; 0: a stop does not wait
  // How long the admin port reports that `backup.if_empty` has refused the start, before the server ends.
  Duration refusal_notice = {};
  bool has_declared_size = false;  // see Platform::ReadClusterSize

  // What operators are shown:
  std::string cluster_name = {};
  access::Report access = {};
  std::string config_dump = {};
  std::string orders_refused = {};  // why the page takes no requests for other members; empty: it does
  std::uint64_t memory_budget = 0;
};

}  // namespace metasrv::server
