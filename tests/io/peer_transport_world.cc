#include <array>

#include "common/check.h"
#include "io/real/posix/socket_dialer.h"
#include "rpc/peer_transport.h"
#include "tests/io/transport_world.h"
#include "tests/support/held_loop.h"
#include "tests/support/loopback_port.h"
#include "tests/support/tls_pems.h"

namespace metasrv::test {
namespace {

class PeerTransportWorld final : public TransportWorld {
 public:
  explicit PeerTransportWorld(PeerSecurity security)
      : security_(std::move(security)), dialer_(loop_.sockets(), security_.client) {}

  void Up(std::size_t node, io::Transport::MessageHandler on_message, io::Transport::CallHandler on_call) override {
    Node& self = nodes_[node];
    self.transport = std::make_unique<rpc::PeerTransport>(
        rpc::PeerTransportOptions(), std::vector<io::Dialer*>{&dialer_}, loop_.loop(), loop_.clock());
    self.transport->AddTo(self.methods);
    self.transport->Start(std::move(on_message), std::move(on_call));
    self.port = std::make_unique<LoopbackPort>(loop_.sockets(), self.methods, self.endpoint.port, security_.server);
    self.endpoint = self.port->endpoint();
  }
  void Down(std::size_t node) override {
    nodes_[node].port.reset();
    nodes_[node].transport.reset();
  }
  io::Transport& at(std::size_t node) override { return *nodes_[node].transport; }
  Endpoint endpoint(std::size_t node) const override { return nodes_[node].endpoint; }
  void RunUntil(const std::function<bool()>& done) override { loop_.RunUntil(done); }

 private:
  struct Node {
    Endpoint endpoint;  // port 0 until the first Up has bound a free port
    std::unique_ptr<rpc::PeerTransport> transport;
    net::Methods methods;
    std::unique_ptr<LoopbackPort> port;
  };

  HeldLoop loop_;
  const PeerSecurity security_;
  io::SocketDialer dialer_;
  std::array<Node, kNodes> nodes_;
};

}  // namespace

std::unique_ptr<TransportWorld> MakePeerTransportWorld() {
  return std::make_unique<PeerTransportWorld>(PeerSecurity());
}

std::unique_ptr<TransportWorld> MakeTlsTransportWorld() { return std::make_unique<PeerTransportWorld>(MutualTls()); }

}  // namespace metasrv::test
