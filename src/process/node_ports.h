#pragma once

#include <cstddef>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/posix/socket.h"
#include "net/http1_session.h"
#include "net/intake.h"
#include "net/methods.h"
#include "net/server_session.h"
#include "process/bound_port.h"
#include "rpc/port.h"
#include "server/memory/budget.h"

namespace metasrv {

// Files that are left for the databases when clients take all others; peers and operators may take a part of them.
inline constexpr std::size_t kFilesForClients = 512;
inline constexpr std::size_t kFilesForPeers = 384;

// A gRPC port: its methods, and what its clients may take.
struct GrpcPort {
  // `streams_max`: calls of one connection at a time; 0: no limit.
  GrpcPort(std::optional<std::uint64_t> message_bytes_max, std::uint64_t streams_max, const server::MemoryPlan& memory);

  net::ServerOptions options;
  net::Methods methods;
  net::Intake intake;
  // Last: they use the rest.
  std::vector<std::unique_ptr<rpc::Port>> listeners;
};

// An HTTP/1.1 port.
struct HttpPort {
  static constexpr std::size_t kBacklogBytes = std::size_t{8} << 20U;

  net::HttpHandler handler;
  net::Backlog backlog{kBacklogBytes};
  std::unique_ptr<rpc::Port> port;
};

// Raises the limit of open files as far as the system allows, and returns it. Idempotent.
std::size_t RaiseFileLimit();

// How many descriptors the state may keep open in a process that may have `files_max`; the ports leave them free.
// None: no limit.
[[nodiscard]] std::optional<int> FilesForState(std::size_t files_max);

// Opens the ports of a process on its event loop, and closes them.
class NodePorts {
 public:
  // Runs a task on the event loop and waits for it.
  using RunOnLoop = std::function<void(std::function<void()>)>;

  // Everything borrowed outlives the ports. `connections_max`: of clients; peers and operators get a few more.
  NodePorts(io::Sockets& sockets, RunOnLoop run_on_loop, std::size_t connections_max);

  // A gRPC port may be opened at several addresses. Errors: the reason, naming the address or the file.
  [[nodiscard]] std::expected<void, std::string> Open(const PortPlan& plan, GrpcPort& port);
  [[nodiscard]] std::expected<void, std::string> Open(const PortPlan& plan, HttpPort& port);
  [[nodiscard]] std::expected<void, std::string> Open(const BoundPort& bound, HttpPort& port);
  // Lets running calls end within `grace`, then closes what is left. Does nothing for a port that is not open.
  void Close(std::unique_ptr<rpc::Port>& port, Duration grace);
  void Close(GrpcPort& port, Duration grace) {
    for (auto& listener : port.listeners) Close(listener, grace);
  }

  // The certificates of the ports that were opened. For the event loop.
  [[nodiscard]] const std::vector<std::shared_ptr<TlsWatch>>& watches() const { return watches_; }

 private:
  [[nodiscard]] std::expected<std::unique_ptr<rpc::Port>, std::string> Open(const BoundPort& bound,
                                                                            rpc::Port::MakeSession make_session);

  io::Sockets& sockets_;
  const RunOnLoop run_on_loop_;
  const std::size_t files_max_;
  rpc::Connections connections_;
  std::vector<std::shared_ptr<TlsWatch>> watches_;
};

}  // namespace metasrv
