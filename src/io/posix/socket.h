#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "io/posix/complaints.h"
#include "io/posix/epoll_loop.h"
#include "io/posix/speech.h"
#include "io/stream.h"

namespace metasrv::io {

class Socket;

// What the sockets of one loop share: where bytes arrive, and who has something to send when a turn ends.
class Sockets {
 public:
  // `loop` and `clock` outlive this, and the loop runs no turn after it is gone.
  Sockets(EpollLoop& loop, const Clock& clock);
  Sockets(const Sockets&) = delete;
  Sockets& operator=(const Sockets&) = delete;

  [[nodiscard]] EpollLoop& loop() { return loop_; }
  [[nodiscard]] const Clock& clock() const { return clock_; }
  // The number of connections that hold a file descriptor.
  [[nodiscard]] std::size_t open_count() const { return open_count_; }

 private:
  friend class Socket;
  bool SendAll();
  // Closes the oldest of too many sockets that buffer a handshake message.
  void AddBuffering(std::weak_ptr<Socket> socket);

  EpollLoop& loop_;
  const Clock& clock_;
  std::vector<char> received_;                    // what one reading takes
  std::string plain_;                             // what that means
  std::string text_;                              // what the user of a socket has to say ...
  std::string out_;                               // ... and what is written for it
  std::vector<std::shared_ptr<Socket>> senders_;  // that have something to say at the end of this turn ...
  std::vector<std::shared_ptr<Socket>> turn_;     // ... whose turn it is
  int handshakes_ = 0;                            // steps of TLS in this turn
  std::deque<std::weak_ptr<Socket>> buffering_;   // that began to buffer a handshake message, oldest first
  std::size_t open_count_ = 0;
};

// One connection of the operating system, written to once in a turn. Lives as long as somebody has its stream, or it is
// being made.
class Socket final : public FileHandler, public std::enable_shared_from_this<Socket> {
 public:
  // `shared` outlives the socket. `peer`: as Stream::peer.
  Socket(Sockets& shared, std::string peer) : shared_(shared), peer_(std::move(peer)) {}
  ~Socket();
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  // Takes over a connection that stands. `complaints` hears when the other side makes no sense, unless it is null.
  // Errors: the loop cannot watch `file`, which is closed then; the handler is not called.
  [[nodiscard]] std::expected<void, std::error_code> Open(int file, Speech speech,
                                                          std::shared_ptr<Complaints> complaints = nullptr);
  // As Open, for a connection that was dialled and has reached `address`. Closes it unless the TLS handshake completes
  // within `handshake_timeout`.
  void OpenDialled(int file, Speech speech, std::string address, Duration handshake_timeout);
  // There is no connection, or none any more. Told from inside.
  void Close(StreamEnd end, const std::string& reason, ConnectionFault fault = ConnectionFault::kOther);

  // What Stream has.
  void Start(StreamHandler& handler) { handler_ = &handler; }
  void WantSend();
  void Finish();
  [[nodiscard]] const std::string& peer() const { return peer_; }
  [[nodiscard]] bool has_tls() const { return speech_ && speech_->ready() && !speech_->is_plain(); }
  [[nodiscard]] bool has_node_certificate() const { return speech_ && speech_->has_node_certificate(); }
  [[nodiscard]] ConnectionFault fault() const { return fault_; }
  // Nobody has the stream any more.
  void Drop();
  [[nodiscard]] bool dropped() const { return handler_ == nullptr; }

 private:
  friend class Sockets;
  enum class State : std::uint8_t { kOpening, kOpen, kFinishing, kClosed };

  void OnReady(std::uint32_t events) override;
  void Take(std::string_view bytes);
  void TakeEnd();
  // What one turn takes.
  void Send();
  void Gather(std::string& out);
  // Keeps what the system does not take.
  void Write(std::string_view bytes);
  void SayLast();
  void SendSoon();
  void WatchFor(std::uint32_t events);
  void CloseAfterPeer();
  void CloseAfterError(int error);
  void CloseFile();

  Sockets& shared_;
  std::string peer_;
  StreamHandler* handler_ = nullptr;
  State state_ = State::kOpening;
  ConnectionFault fault_ = ConnectionFault::kOther;
  int file_ = -1;
  WatchedFile watched_ = 0;
  std::uint32_t events_ = 0;  // that are watched for
  std::optional<Speech> speech_;
  std::shared_ptr<Complaints> complaints_;
  bool stood_ = false;  // the user may speak, or might have
  std::string unsent_;
  bool sends_soon_ = false;  // at the end of this turn
  bool wants_room_ = false;
  TimerId patience_ = 0;  // with the end of the other side
  TimerId handshake_timer_ = 0;
};

// The stream of a socket.
[[nodiscard]] std::unique_ptr<Stream> MakeStream(std::shared_ptr<Socket> socket);

}  // namespace metasrv::io
