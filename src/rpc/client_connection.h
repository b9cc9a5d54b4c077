#pragma once

#include <functional>
#include <memory>
#include <string>

#include "io/clock.h"
#include "io/event_loop.h"
#include "io/stream.h"
#include "net/client_session.h"

namespace metasrv::rpc {

// A connection to a gRPC port, from being dialled to its end. Calls may begin at once. Lives on the event loop.
class ClientConnection final : private io::StreamHandler, private net::SessionOwner {
 public:
  struct Events {
    // The server has answered for the first time. No request was sent to it before.
    std::function<void()> on_connected;
    // The connection is gone; its calls are told next.
    std::function<void(io::StreamEnd end, const std::string& reason)> on_end;
    // All of them were told. May destroy the connection.
    std::function<void()> on_closed;
  };

  // `clock` outlives this.
  ClientConnection(const std::string& authority, std::unique_ptr<io::Stream> stream, const io::Clock& clock,
                   Events events, const net::Http2Options& http2 = {});
  ~ClientConnection();
  ClientConnection(const ClientConnection&) = delete;
  ClientConnection& operator=(const ClientConnection&) = delete;

  // Pings the server once the stream is established, and ends the connection as kSilent when the server stays silent
  // (net/keepalive.h). `loop` outlives this. Called right after construction. Requires: `on_closed` destroys this.
  void EnableKeepalive(io::EventLoop& loop) { keepalive_loop_ = &loop; }

  // See io::Stream::peer.
  [[nodiscard]] const std::string& address() const { return stream_->peer(); }
  [[nodiscard]] net::ClientSession& session() { return session_; }
  // The server has answered; requests may have been sent to it.
  [[nodiscard]] bool has_stood() const {
    return session_.has_received_frame() || (was_heard_ && !session_.is_broken());
  }
  // The dial has ended as io::StreamEnd::kNobody.
  [[nodiscard]] bool was_refused() const { return was_refused_; }
  // Returns why the connection has ended. It is kOther until `on_end` is called.
  [[nodiscard]] io::ConnectionFault fault() const { return fault_; }

 private:
  // net::SessionOwner
  void WantSend() override { stream_->WantSend(); }
  // io::StreamHandler
  void OnConnected() override;
  void OnReceived(std::string_view bytes) override;
  void OnRoom(std::string& out) override;
  void OnClosed(io::StreamEnd end, const std::string& reason) override;

  void TickKeepalive();

  const io::Clock& clock_;
  const Events events_;
  const std::unique_ptr<io::Stream> stream_;
  net::ClientSession session_;
  io::EventLoop* keepalive_loop_ = nullptr;  // null: keepalive is off
  io::TimerId keepalive_timer_ = 0;
  bool was_heard_ = false;
  bool was_refused_ = false;
  char first_byte_ = 0;
  io::ConnectionFault fault_ = io::ConnectionFault::kOther;
};

}  // namespace metasrv::rpc
