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

#include "io/real/posix/epoll_loop.h"
#include "io/real/posix/optional_tls.h"
#include "io/real/posix/throttled_log.h"
#include "io/stream.h"

namespace metasrv::io {

class Socket;

// The state that all sockets of one event loop share: scratch buffers, and the queue of sockets that have output to
// send at the end of the loop's turn.
class Sockets {
 public:
  // `loop` and `clock` must outlive this object, and the loop must run no turn after its destruction.
  Sockets(EpollLoop& loop, const Clock& clock);
  Sockets(const Sockets&) = delete;
  Sockets& operator=(const Sockets&) = delete;

  [[nodiscard]] EpollLoop& loop() { return loop_; }
  [[nodiscard]] const Clock& clock() const { return clock_; }
  // The number of connections that hold a file descriptor.
  [[nodiscard]] std::size_t open_count() const { return open_count_; }

 private:
  friend class Socket;
  // Lets the queued sockets send, within a time limit. Returns true if some are left for the next turn.
  bool SendAll();
  // Registers a socket that buffers an incomplete TLS handshake message. If there are too many, closes the oldest.
  void AddBuffering(std::weak_ptr<Socket> socket);

  EpollLoop& loop_;
  const Clock& clock_;
  std::vector<char> received_;                            // the buffer for recv(2)
  std::string plain_input_;                               // decrypted input
  std::string plain_output_;                              // a handler's output before encryption
  std::string wire_output_;                               // the buffer for send(2)
  std::vector<std::shared_ptr<Socket>> senders_;          // sockets that send at the end of this turn
  std::vector<std::shared_ptr<Socket>> current_senders_;  // sockets that SendAll is serving
  int handshake_steps_ = 0;                               // TLS handshake steps in this turn
  std::deque<std::weak_ptr<Socket>> buffering_;  // sockets that began to buffer a handshake message, oldest first
  std::size_t open_count_ = 0;
};

// One non-blocking connection, with or without TLS, that sends its output once per turn of the event loop. Listeners
// and dialers wrap it with MakeStream. It lives while its Stream exists or a connection attempt is in progress.
class Socket final : public FileHandler, public std::enable_shared_from_this<Socket> {
 public:
  // `shared` must outlive the socket. `peer` is the value of Stream::peer.
  Socket(Sockets& shared, std::string peer) : shared_(shared), peer_(std::move(peer)) {}
  ~Socket();
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  // Takes ownership of the connected socket `file`. TLS errors are reported to `error_log`, unless that is null.
  // Errors: the loop cannot watch `file`; the file is then closed, and the handler is not called.
  [[nodiscard]] std::expected<void, std::error_code> Open(int file, OptionalTls tls,
                                                          std::shared_ptr<ThrottledLog> error_log = nullptr);
  // As Open, for a connection that was dialled and has reached `address`. Closes it unless the TLS handshake completes
  // within `handshake_timeout`.
  void OpenDialled(int file, OptionalTls tls, std::string address, Duration handshake_timeout);
  // Closes the connection or ends the attempt to make it. Calls the handler's OnClosed from inside this call.
  void Close(StreamEnd end, const std::string& reason, ConnectionFault fault = ConnectionFault::kOther);

  // These methods implement those of Stream.
  void Start(StreamHandler& handler) { handler_ = &handler; }
  void WantSend();
  void Finish();
  [[nodiscard]] const std::string& peer() const { return peer_; }
  [[nodiscard]] std::string LocalAddress() const;
  [[nodiscard]] bool has_tls() const { return tls_ && tls_->ready() && !tls_->is_plain(); }
  [[nodiscard]] bool has_node_certificate() const { return tls_ && tls_->has_node_certificate(); }
  [[nodiscard]] ConnectionFault fault() const { return fault_; }
  // Closes the connection without notifying the handler. Called when the Stream is destroyed.
  void Drop();
  [[nodiscard]] bool dropped() const { return handler_ == nullptr; }

 private:
  friend class Sockets;
  enum class State : std::uint8_t { kOpening, kOpen, kFinishing, kClosed };

  void OnReady(std::uint32_t events) override;
  void HandleInput(std::string_view bytes);
  void HandleEof();
  // Sends the output of one turn.
  void Send();
  void CollectOutput(std::string& out);
  // Sends `bytes`, and keeps in `unsent_` what the kernel does not accept.
  void Write(std::string_view bytes);
  void ShutDownOutput();
  void ScheduleSend();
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
  std::uint32_t events_ = 0;  // the epoll events that are currently watched
  std::optional<OptionalTls> tls_;
  std::shared_ptr<ThrottledLog> error_log_;
  bool was_established_ = false;  // the connection and its TLS handshake, if any, have completed
  std::string unsent_;
  bool is_send_scheduled_ = false;  // the socket is queued to send at the end of this turn
  bool wants_send_ = false;         // the handler has called WantSend, and awaits OnWritable
  TimerId linger_timer_ = 0;        // limits the wait for the peer's close after Finish
  TimerId handshake_timer_ = 0;
};

// Wraps `socket` in a Stream. Destroying the stream closes the socket.
[[nodiscard]] std::unique_ptr<Stream> MakeStream(std::shared_ptr<Socket> socket);

}  // namespace metasrv::io
