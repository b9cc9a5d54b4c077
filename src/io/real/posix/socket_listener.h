#pragma once

#include <memory>
#include <string>
#include <vector>

#include "io/real/posix/socket.h"
#include "io/real/posix/throttled_log.h"
#include "io/stream.h"

namespace metasrv::io {

// Accepts the connections of a port. When accepting fails, the listener logs that once, pauses briefly, and retries. It
// keeps file descriptors free for the stores, and closes idle connections when the stores need more.
class SocketListener final : public Listener, private FileHandler {
 public:
  using Log = ThrottledLog::Log;

  // `shared` must outlive the listener and its streams. The listener takes ownership of the sockets in `bound`, which
  // must be non-blocking and listening.
  SocketListener(Sockets& shared, std::vector<int> bound, SocketSecurity security, Log log);
  ~SocketListener() override;
  SocketListener(const SocketListener&) = delete;
  SocketListener& operator=(const SocketListener&) = delete;

  void Start(Take take, EvictIdle evict_idle) override;

 private:
  void OnReady(std::uint32_t events) override;
  // Accepts one connection. Returns false if no client is waiting, or if the listener has paused after an error.
  bool Accept(int listener, const SocketSecurity::Credentials& credentials);
  // Returns false if the error has paused the listener.
  bool HandleAcceptError(int error);
  [[nodiscard]] bool LeavesSpareDescriptors() const;
  void FreeSpareDescriptors();
  void Pause(const std::string& reason);
  // Pauses the listener. New connections wait in the kernel's backlog meanwhile.
  void StopAcceptingFor(Duration time);
  void Resume();

  Sockets& shared_;
  const std::vector<int> bound_;
  const SocketSecurity security_;
  const Log log_;
  const std::shared_ptr<ThrottledLog> error_log_;
  Take take_;
  EvictIdle evict_idle_;
  std::vector<WatchedFile> watched_;
  TimerId pause_ = 0;        // the timer that resumes accepting; 0 unless paused
  TimerId spare_check_ = 0;  // the timer of the periodic check for spare file descriptors
  // These count the pauses and the failed accept calls since the last accepted connection.
  int pauses_ = 0;
  int failures_ = 0;
};

}  // namespace metasrv::io
