#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "config/config.h"
#include "io/mutex.h"
#include "io/real/posix/socket.h"
#include "process/tls_watch.h"
#include "server/platform.h"

namespace metasrv {

// The listening sockets of the admin port. They stay open until the process exits, so that a health probe that arrives
// while the server restarts in this process waits in the kernel's queue instead of being refused.
using AdminSockets = std::vector<int>;

// Creates the listeners and dialers of one server from the configuration, and watches their certificates. PosixPlatform
// owns it. Errors name the address or the file.
class Network {
 public:
  template <class Value>
  using Result = server::Platform::Result<Value>;

  // All references must outlive this object, and this object must outlive its listeners.
  Network(const config::Config& config, std::size_t clients_max, io::EpollLoop& loop, const io::Clock& clock,
          AdminSockets& admin_sockets)
      : config_(config), clients_max_(clients_max), sockets_(loop, clock), admin_sockets_(admin_sockets) {}

  // These implement the methods of the same names in server::Platform.
  [[nodiscard]] Result<server::BoundPort> Bind(server::PortName port);
  [[nodiscard]] Result<server::Dialers> MakeDialers();
  [[nodiscard]] std::vector<std::string> CertificateProblems();
  [[nodiscard]] std::vector<server::access::CertificateExpiry> Certificates();

 private:
  struct PortPlan;

  [[nodiscard]] Result<server::BoundPort> BindRaft();
  [[nodiscard]] Result<server::BoundPort> BindRaftTls();
  [[nodiscard]] Result<server::BoundPort> BindAdmin();
  [[nodiscard]] Result<server::BoundPort> BindMetrics();
  [[nodiscard]] Result<server::BoundPort> BindClient();
  [[nodiscard]] Result<std::vector<int>> BindSockets(server::PortName port, const Endpoint& address);
  [[nodiscard]] Result<server::BoundPort> Listen(server::PortName port, const PortPlan& plan);
  [[nodiscard]] Result<io::SocketSecurity> StartTlsWatch(const config::TlsFiles& files, TlsWatch::Side side,
                                                         const std::string& protocol, TlsWatch::Check check);
  [[nodiscard]] io::Dialer* AddDialer(io::SocketSecurity security, std::string server_name = {});

  const config::Config& config_;
  const std::size_t clients_max_;
  io::Sockets sockets_;
  AdminSockets& admin_sockets_;
  // The event loop reads `watches_` while another thread binds the client port.
  io::Mutex mutex_;
  std::vector<std::shared_ptr<TlsWatch>> watches_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::unique_ptr<io::Dialer>> dialers_;
};

}  // namespace metasrv
