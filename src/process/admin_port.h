#pragma once

#include <atomic>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "io/posix/epoll_loop.h"
#include "io/posix/os_clock.h"
#include "io/posix/socket.h"
#include "net/backlog.h"
#include "process/bound_port.h"
#include "rpc/port.h"
#include "server/config/config.h"
#include "server/health/probes.h"

namespace metasrv {

// The admin port, from the start of the process to its exit. While no node runs, a standby server on a thread of its
// own answers probes. The node's event loop accepts from the same sockets, so that no connection is refused in between.
class AdminPort {
 public:
  // `config` outlives this. Starts the standby server if the port can be bound; otherwise Bind reports why, later, so
  // that a second process with the same configuration is told of the locked data directory first.
  explicit AdminPort(const server::Config& config);
  ~AdminPort();
  AdminPort(const AdminPort&) = delete;
  AdminPort& operator=(const AdminPort&) = delete;

  // The bound port, which lives as long as this object. Errors: the reason, naming the address or the file.
  [[nodiscard]] std::expected<const BoundPort*, std::string> Bind();

  // The standby server accepts no more connections; it still answers those that it has.
  void PauseStandby();
  void ResumeStandby();

  // Thread-safe.
  [[nodiscard]] server::Phase phase() const { return phase_; }
  void SetPhase(server::Phase phase) { phase_ = phase; }

 private:
  class PausableListener;

  void StartStandby();
  void RunOnLoop(const std::function<void()>& task);

  const server::Config& config_;
  std::atomic<server::Phase> phase_ = server::Phase::kOpening;
  std::unique_ptr<BoundPort> bound_;
  io::OsClock clock_;
  io::EpollLoop loop_{clock_};
  io::Sockets sockets_{loop_, clock_};
  rpc::Connections connections_;
  net::Backlog backlog_{std::size_t{1} << 20U};
  std::unique_ptr<rpc::Port> standby_;
  PausableListener* listener_ = nullptr;  // owned by standby_
  std::thread thread_;
};

}  // namespace metasrv
