#pragma once

#include <memory>

#include "rpc/port.h"
#include "server/api/meta_api.h"
#include "server/api/raft_api.h"
#include "server/api/reflection.h"
#include "server/health/health.h"
#include "server/metrics/telemetry.h"
#include "server/options.h"
#include "server/top_service/service.h"
#include "server/transport/peer_connections.h"

namespace metasrv::server {

// Assembles the gRPC services of the client port and of the raft ports, and puts the access gate in front of them.
// Lives on the loop, and outlives the node and the sessions.
class GrpcServices {
 public:
  // All arguments except `node` outlive this object.
  GrpcServices(const ServerOptions& options, Platform& platform, node::Node& node, access::Gate& gate,
               Telemetry& telemetry, PeerConnections& peers, const Health& health);

  [[nodiscard]] rpc::Port::MakeSession ClientSessions() { return client_.Sessions(); }
  [[nodiscard]] rpc::Port::MakeSession RaftSessions() { return raft_.Sessions(); }
  [[nodiscard]] top::Service& top() { return top_; }
  void BeginClientDrain() { meta_api_.BeginDrain(); }

 private:
  // The state that all connections of one port share.
  struct Shared {
    Shared(const GrpcPortOptions& port, net::Refusals& refusals)
        : options(port.session), intake(port.intake_bytes, port.limits, &refusals) {}
    [[nodiscard]] rpc::Port::MakeSession Sessions();

    const net::ServerOptions options;
    net::Methods methods;
    net::Intake intake;
    std::unique_ptr<PortObserver> observer;  // null in production
  };

  const std::unique_ptr<io::Executor> exports_;
  const ApiContext context_;
  MetaApi meta_api_;
  Reflection reflection_;
  RaftApi raft_api_;
  top::Service top_;
  Shared client_;
  Shared raft_;
};

}  // namespace metasrv::server
