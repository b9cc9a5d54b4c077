#pragma once

#include <memory>
#include <string>
#include <vector>

#include "io/posix/complaints.h"
#include "io/posix/socket.h"
#include "io/stream.h"

namespace metasrv::io {

// Accepts the connections of a port. When the system gives no further one, it says so once, pauses for a moment, and
// goes on by itself. It leaves file descriptors to the stores, and closes idle connections when the stores grow.
class SocketListener final : public Listener, private FileHandler {
 public:
  using Log = Complaints::Log;

  // `shared` outlives the listener and its streams. `bound`: non-blocking sockets that listen; owned from now on.
  SocketListener(Sockets& shared, std::vector<int> bound, SocketSecurity security, Log log);
  ~SocketListener() override;
  SocketListener(const SocketListener&) = delete;
  SocketListener& operator=(const SocketListener&) = delete;

  void Start(Take take, MakeRoom make_room) override;

 private:
  void OnReady(std::uint32_t events) override;
  // False: no client waits, or accepting fails.
  bool Accept(int listener, const SocketSecurity::Credentials& credentials);
  // False: the listener has paused.
  bool HandleAcceptError(int error);
  [[nodiscard]] bool LeavesSpareDescriptors() const;
  void CloseIdleWhileShort();
  void Pause(const std::string& reason);
  // Connections wait in the kernel's queue meanwhile.
  void StopAcceptingFor(Duration time);
  void Resume();

  Sockets& shared_;
  const std::vector<int> bound_;
  const SocketSecurity security_;
  const Log log_;
  const std::shared_ptr<Complaints> complaints_;
  Take take_;
  MakeRoom make_room_;
  std::vector<WatchedFile> watched_;
  TimerId pause_ = 0;
  TimerId spare_check_ = 0;
  // Since the last connection that was accepted.
  int pauses_ = 0;
  int failures_ = 0;
};

}  // namespace metasrv::io
