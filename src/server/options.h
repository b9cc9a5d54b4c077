#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "archive/writer/options.h"
#include "net/intake.h"
#include "net/server_session.h"
#include "node/options.h"
#include "rpc/peer_transport.h"
#include "server/access/exposure.h"
#include "server/access/gate.h"
#include "server/api/meta_api.h"
#include "server/top_service/tracker.h"

namespace metasrv::server {

struct GrpcPortOptions {
  net::ServerOptions session = {};
  std::size_t intake_bytes = std::size_t{40} << 20U;  // memory limit for partly received requests
  net::PortLimits limits = {};
};

// What a node does instead of a bootstrap when the archive holds an earlier cluster.
enum class IfEmpty : std::uint8_t { kStart, kRefuse, kRestore };

struct ArchiveOptions {
  archive::ArchiverOptions archiver;
  IfEmpty if_empty = IfEmpty::kRefuse;
};

// The settings of a Server, without any files or sockets. The program derives them from its configuration, and the
// simulator draws them from its seed.
struct ServerOptions {
  node::NodeOptions node = {};
  // If not empty, the start fails with this error when the node has peers, because the configuration suits only a
  // single node.
  std::string refusal_with_peers = {};
  rpc::PeerTransportOptions peers = {};
  GrpcPortOptions raft_port = {};
  GrpcPortOptions client_port = {};
  ClientLimits client_limits = {};
  std::size_t batch_bytes = std::size_t{64} << 10U;  // size of one batch of a streamed response
  std::size_t top_bytes = top::Tracker::kBytesMax;   // memory for the open calls that `top` tracks
  access::GateOptions gate = {};                     // the server fills in `cluster` and `process_id`
  std::optional<ArchiveOptions> archive = {};        // nullopt if continuous backup is off
  // The longest time that a graceful stop waits for the other voters to have a quorum without this node. 0 disables the
  // wait.
  Duration stop_wait = {};
  // How long the admin port keeps reporting that `backup.if_empty` has refused the start, before the server exits.
  Duration refusal_notice = {};
  bool has_declared_size = false;  // whether the size from Platform::ReadClusterSize is enforced

  // The remaining fields are only displayed to operators.
  std::string cluster_name = {};
  access::Report access = {};
  std::string config_dump = {};
  // Not empty if anybody on the network may send control requests to the admin port. It then says why the cluster page
  // may send none.
  std::string control_refusal = {};
  std::uint64_t memory_budget = 0;
};

// Other credentials for a running Server, with the options that display them.
struct AccessUpdate {
  access::Logins logins;
  access::RaftSecrets secrets;
  access::AdminTokens admin_tokens;
  access::Settings settings;
  std::string config_dump;
};

}  // namespace metasrv::server
