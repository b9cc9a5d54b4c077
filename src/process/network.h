#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "io/posix/socket.h"
#include "process/tls_watch.h"
#include "server/config/config.h"
#include "server/platform.h"

namespace metasrv {

// The listening sockets of the admin port, which stay open until the process exits: a probe that arrives between two
// servers waits in the kernel's queue, and is not refused.
using AdminSockets = std::vector<int>;

// The sockets and certificates of one server, as the configuration describes them. Errors name the address or the file.
class Network {
 public:
  template <class Value>
  using Result = server::Platform::Result<Value>;

  // Everything borrowed outlives this, and this outlives its listeners.
  Network(const server::Config& config, std::size_t clients_max, io::EpollLoop& loop, const io::Clock& clock,
          AdminSockets& admin_sockets)
      : config_(config), clients_max_(clients_max), sockets_(loop, clock), admin_sockets_(admin_sockets) {}

  // As in server::Platform.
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
  [[nodiscard]] Result<server::BoundPort> Listen(server::PortName port, const PortPlan& plan);
  [[nodiscard]] Result<io::SocketSecurity> Secure(const server::TlsFiles& files, TlsWatch::Side side,
                                                  const std::string& protocol, TlsWatch::Check check);
  [[nodiscard]] io::Dialer* AddDialer(io::SocketSecurity security, std::string server_name = {});

  const server::Config& config_;
  const std::size_t clients_max_;
  io::Sockets sockets_;
  AdminSockets& admin_sockets_;
  std::mutex mutex_;  // of `watches_`, which the loop reads while the client port is bound
  std::vector<std::shared_ptr<TlsWatch>> watches_;
  std::vector<std::unique_ptr<io::Dialer>> dialers_;
};

}  // namespace metasrv
