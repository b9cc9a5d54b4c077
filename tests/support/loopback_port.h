#pragma once

#include <netinet/in.h>
#include <sys/socket.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "common/check.h"
#include "common/ids.h"
#include "io/real/posix/bind_port.h"
#include "io/real/posix/socket.h"
#include "io/real/posix/socket_listener.h"
#include "net/server_session.h"
#include "rpc/port.h"

namespace metasrv::test {

// Listens on 127.0.0.1 at `endpoint.port`, or at any free port if that is 0. Stores the bound address in `endpoint`.
[[nodiscard]] inline std::unique_ptr<io::Listener> ListenOnLoopback(io::Sockets& sockets, Endpoint& endpoint,
                                                                    io::SocketSecurity security = {}) {
  auto bound = io::BindPort({"127.0.0.1"}, endpoint.port);
  CHECK(bound.has_value());
  sockaddr_in address{};
  socklen_t size = sizeof address;
  CHECK(getsockname(bound->front(), reinterpret_cast<sockaddr*>(&address), &size) == 0);
  endpoint = {"127.0.0.1", ntohs(address.sin_port)};
  return std::make_unique<io::SocketListener>(sockets, *std::move(bound), std::move(security),
                                              [](const std::string&) {});
}

// A gRPC port on the loopback interface. Use it only on its event loop, or while that loop is paused.
class LoopbackPort {
 public:
  // `sockets` and `methods` must outlive the port. A `number` of 0 selects any free port.
  LoopbackPort(io::Sockets& sockets, const net::Methods& methods, std::uint16_t number = 0,
               io::SocketSecurity security = {}) {
    endpoint_.port = number;
    port_ = std::make_unique<rpc::Port>(
        rpc::PortOptions(), ListenOnLoopback(sockets, endpoint_, std::move(security)), sockets.loop(), sockets.clock(),
        count_, [this, &methods](net::SessionOwner& owner, const std::string& peer) {
          return std::make_unique<net::ServerSession>(options_, methods, intake_, owner, peer);
        });
  }

  [[nodiscard]] const Endpoint& endpoint() const { return endpoint_; }

 private:
  Endpoint endpoint_;
  const net::ServerOptions options_;
  net::Intake intake_{std::size_t{256} << 20U};
  rpc::Connections count_;
  std::unique_ptr<rpc::Port> port_;
};

}  // namespace metasrv::test
