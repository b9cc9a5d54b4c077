#pragma once

#include <functional>
#include <memory>
#include <string>

#include "io/clock.h"
#include "io/event_loop.h"
#include "io/stream.h"
#include "net/client_session.h"

namespace metasrv::rpc {

// An outgoing connection to a gRPC port, from the dial to the close. It joins an io::Stream to a net::ClientSession.
// Calls may begin at once. Used only on the event loop.
class ClientConnection final : private io::StreamHandler, private net::SessionOwner {
 public:
  struct Events {
    // Called when the first bytes from the server arrive. No request is sent before that.
    std::function<void()> on_connected;
    // Called when the connection has ended, before its calls are notified.
    std::function<void(io::StreamEnd end, const std::string& reason)> on_end;
    // Called after all calls were notified. May destroy the connection.
    std::function<void()> on_closed;
  };

  // `clock` must outlive this.
  ClientConnection(const std::string& authority, std::unique_ptr<io::Stream> stream, const io::Clock& clock,
                   Events events, const net::Http2Options& http2 = {});
  ~ClientConnection();
  ClientConnection(const ClientConnection&) = delete;
  ClientConnection& operator=(const ClientConnection&) = delete;

  // Pings the server once the stream is established, and ends the connection as kSilent when the server stays silent
  // (net/keepalive.h). `loop` must outlive this. Called right after construction. Requires: `on_closed` destroys this.
  void EnableKeepalive(io::EventLoop& loop) { keepalive_loop_ = &loop; }

  // See io::Stream::peer.
  [[nodiscard]] const std::string& address() const { return stream_->peer(); }
  [[nodiscard]] net::ClientSession& session() { return session_; }
  // Whether the server has responded, so that requests may have been sent to it.
  [[nodiscard]] bool was_established() const {
    return session_.has_received_frame() || (has_received_bytes_ && !session_.is_broken());
  }
  // Whether the dial failed because nothing listens there or the address does not exist (io::StreamEnd::kNobody).
  [[nodiscard]] bool was_refused() const { return was_refused_; }
  // Returns why the connection has ended. It is kOther until `on_end` is called.
  [[nodiscard]] io::ConnectionFault fault() const { return fault_; }

 private:
  // net::SessionOwner
  void WantSend() override { stream_->WantSend(); }
  // io::StreamHandler
  void OnConnected() override;
  void OnReceived(std::string_view bytes) override;
  void OnWritable(std::string& out) override;
  void OnClosed(io::StreamEnd end, const std::string& reason) override;

  void TickKeepalive();

  const io::Clock& clock_;
  const Events events_;
  const std::unique_ptr<io::Stream> stream_;
  net::ClientSession session_;
  io::EventLoop* keepalive_loop_ = nullptr;  // null if keepalive is off
  io::TimerId keepalive_timer_ = 0;
  bool has_received_bytes_ = false;
  bool was_refused_ = false;
  char first_byte_ = 0;  // the first received byte, which identifies a wrong protocol
  io::ConnectionFault fault_ = io::ConnectionFault::kOther;
};

}  // namespace metasrv::rpc
