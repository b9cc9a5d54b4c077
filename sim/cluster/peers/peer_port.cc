#include "sim/cluster/peers/peer_port.h"

#include <optional>
#include <utility>

#include "net/server_session.h"
#include "rpc/peer_transport.h"
#include "rpc/port.h"
#include "server/api/raft_api.h"
#include "sim/checkers/invariants/node_view.h"
#include "sim/checkers/port_check.h"
#include "sim/cluster/api_port.h"
#include "sim/cluster/peers/observed_connections.h"
#include "sim/cluster/peers/observed_transport.h"

namespace metasrv::sim {
namespace {

constexpr std::size_t kRaftIntakeBytes = std::size_t{40} << 20U;
constexpr Duration kRaftPortGrace = Duration::Millis(100);

}  // namespace

struct PeerPort::Parts {
  Parts(PeerNetwork& network, io::SimMachine& hardware, const RunOptions& options)
      : peers(network),
        machine(hardware),
        connections(network, hardware),
        transport({.queue_bytes_max = options.peer_queue_bytes,
                   .calls_max = options.peer_calls_max,
                   .secret = options.peer_secret != 0 ? kRaftSecret : ""},
                  {&connections}, hardware.loop(), hardware.clock()),
        observed(network, hardware, connections, transport),
        limits(WithWindow({}, options.peer_window_bytes)) {}

  PeerNetwork& peers;
  io::SimMachine& machine;
  ObservedConnections connections;
  rpc::PeerTransport transport;
  ObservedTransport observed;
  std::optional<server::RaftApi> api;
  net::Methods methods;
  const net::ServerOptions limits;
  net::Intake intake{kRaftIntakeBytes};
  rpc::Connections accepted;
  std::unique_ptr<rpc::Port> port;
};

PeerPort::PeerPort(PeerNetwork& peers, io::SimMachine& machine)
    : parts_(std::make_unique<Parts>(peers, machine, peers.options_)) {}

PeerPort::~PeerPort() {
  CheckPortReleased("the raft port of " + Name(parts_->machine.node()), parts_->intake, parts_->accepted,
                    parts_->peers.verdict_);
}

io::Transport& PeerPort::transport() { return parts_->observed; }

void PeerPort::Listen(const server::ApiContext& context) {
  Parts& p = *parts_;
  p.methods.KeepHeader(kOperationHeader);
  p.transport.AddTo(p.methods);
  p.api.emplace(context, ApiRequestLimits(p.peers.options_)).AddTo(p.methods);
  context.gate.Guard(server::access::Port::kRaft, p.methods);
  auto& deliver = p.methods.all().at("/metasrv.pb.PeerService/Deliver").open;
  deliver = [&p, open = deliver](const net::Method::CallRef& call) {
    p.connections.OnStreamOpened();
    open(call);
  };
  p.port = std::make_unique<rpc::Port>(rpc::PortOptions(), p.connections.Listen(), p.machine.loop(), p.machine.clock(),
                                       p.accepted, [&p](net::SessionOwner& owner, const std::string& peer) {
                                         return std::make_unique<net::ServerSession>(p.limits, p.methods, p.intake,
                                                                                     owner, peer);
                                       });
}

void PeerPort::Drain(std::function<void()> done) {
  parts_->observed.OnStopping();
  parts_->transport.Stop();
  parts_->port->Close(kRaftPortGrace, std::move(done));
}

void PeerPort::Close() { parts_->port.reset(); }

}  // namespace metasrv::sim
