#include <netinet/in.h>
#include <sys/socket.h>

#include "common/check.h"
#include "io/real/posix/bind_port.h"
#include "io/real/posix/socket_dialer.h"
#include "io/real/posix/socket_listener.h"
#include "tests/io/stream_world.h"
#include "tests/support/held_loop.h"
#include "tests/support/tls_pems.h"

namespace metasrv::test {
namespace {

class SocketWorld final : public StreamWorld {
 public:
  explicit SocketWorld(const PeerSecurity& security) : security_(security), dialer_(loop_.sockets(), security.client) {}

  void Listen(io::Listener::Take take) override {
    auto bound = io::BindPort({"127.0.0.1"}, 0);
    CHECK(bound.has_value());
    sockaddr_in address{};
    socklen_t size = sizeof address;
    CHECK(getsockname(bound->front(), reinterpret_cast<sockaddr*>(&address), &size) == 0);
    port_.port = ntohs(address.sin_port);
    listener_ = std::make_unique<io::SocketListener>(loop_.sockets(), *std::move(bound), security_.server,
                                                     [](const std::string&) {});
    listener_->Start(std::move(take), [] { return false; });
  }
  void StopListening() override { listener_.reset(); }
  std::unique_ptr<io::Stream> Dial() override { return dialer_.Dial(port_); }
  void RunUntil(const std::function<bool()>& done) override { loop_.RunUntil(done); }

 private:
  HeldLoop loop_;
  const PeerSecurity security_;
  io::SocketDialer dialer_;
  Endpoint port_{.host = "127.0.0.1", .port = 0};
  std::unique_ptr<io::SocketListener> listener_;
};

}  // namespace

std::unique_ptr<StreamWorld> MakeSocketWorld() { return std::make_unique<SocketWorld>(PeerSecurity()); }
std::unique_ptr<StreamWorld> MakeTlsSocketWorld() { return std::make_unique<SocketWorld>(MutualTls()); }

}  // namespace metasrv::test
