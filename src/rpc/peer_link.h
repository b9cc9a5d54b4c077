#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "io/clock.h"
#include "io/event_loop.h"
#include "io/lifetime.h"
#include "io/stream.h"
#include "io/transport.h"
#include "net/status.h"
#include "rpc/client_connection.h"
#include "rpc/peer_transport.h"

namespace metasrv::rpc {

// The status with which a receiver ends a stream whose messages were meant for another node.
inline constexpr net::Code kMisrouted = net::Code::kFailedPrecondition;

// The sending side of a PeerTransport towards one peer. The link dials on demand, and keeps one gRPC stream for one-way
// messages. Unary calls share the stream's connection.
class PeerLink {
 public:
  // All references except `to` must outlive the link.
  PeerLink(const Endpoint& to, const PeerTransportOptions& options, const std::vector<io::Dialer*>& dialers,
           io::EventLoop& loop, const io::Clock& clock, const io::Transport::DisconnectHandler& on_disconnect);
  // Ends all calls without running their callbacks.
  ~PeerLink();
  PeerLink(const PeerLink&) = delete;
  PeerLink& operator=(const PeerLink&) = delete;

  void Send(std::string bytes);
  void SendShared(std::string head, std::shared_ptr<const std::string> rest);
  [[nodiscard]] bool is_backlogged() const;
  // Sends the message on a stream of its own, which HTTP/2 interleaves with the others. Requires: is_backlogged().
  void SendAhead(std::string bytes);
  void Call(std::string request, Duration timeout, bool is_urgent, io::Transport::CallDone done);
  // See io::Transport::Reconnect. Open calls finish on the old connection.
  void Reconnect();
  // Whether the link has no connection and has not needed one for a long time.
  [[nodiscard]] bool IsUnused() const;
  [[nodiscard]] const PeerTraffic& traffic() const { return traffic_; }
  // Whether the peer runs upstream's meta service, which does not implement the message stream.
  [[nodiscard]] bool is_upstream() const { return is_upstream_ && !IsStreamStable(); }

 private:
  class StreamObserver;
  class PendingCall;
  class IgnoredAnswer;

  [[nodiscard]] bool CanQueue(std::size_t bytes) const;
  // Opens the connection and the message stream, whichever is missing.
  void Connect();
  void Dial();
  [[nodiscard]] bool HasReachedCallLimit() const;
  // Whether the peer has refused the stream for so long that its name may resolve to another address by now.
  [[nodiscard]] bool IsRefusedForLong() const;
  [[nodiscard]] bool IsStreamStable() const;
  [[nodiscard]] bool HasDialerFailed() const;
  // Lets the open calls finish on the current connection. All new traffic needs another connection.
  void DrainConnection();
  std::shared_ptr<net::ClientCall> Open(std::string_view path, bool is_urgent,
                                        std::shared_ptr<net::AnswerHandler> handler);
  void Write(std::string bytes);
  void OnConnected();
  void OnAnswered();
  [[nodiscard]] std::string ExplainFailure(const std::string& reason, io::ConnectionFault fault) const;
  void OnEnd(io::StreamEnd end, const std::string& reason);
  void OnStreamEnd(const net::CallEnd& end);
  void OnStreamLost(const std::string& reason, io::ConnectionFault fault);
  // Schedules the next attempt, which dials only if there is something to send or a dialer to try. Reports the peer as
  // unreachable, once.
  void BackOff(const std::string& reason, io::ConnectionFault fault);

  const Endpoint to_;
  const PeerTransportOptions& options_;
  const std::vector<io::Dialer*>& dialers_;
  std::size_t dialer_index_ = 0;  // the dialer in use
  io::EventLoop& loop_;
  const io::Clock& clock_;
  const io::Transport::DisconnectHandler& on_disconnect_;
  std::unique_ptr<ClientConnection> connection_;
  std::uint64_t connection_number_ = 0;
  std::uint64_t calls_ = 0;    // the calls begun on the current connection
  bool is_confirmed_ = false;  // the connection's address has been passed to Dialer::Confirm
  // Connections that accept no more calls, by connection number. Each stays until its last call has been notified of
  // its end.
  std::map<std::uint64_t, std::unique_ptr<ClientConnection>> draining_;
  std::shared_ptr<net::ClientCall> stream_;
  const StreamObserver* stream_observer_ = nullptr;  // the handler of stream_
  // The one handler of all streams of SendAhead, so that its use count tells how many are open.
  const std::shared_ptr<IgnoredAnswer> ahead_;
  std::deque<std::string> queue_;  // messages that wait while there is no stream
  std::size_t queue_bytes_ = 0;
  io::TimerId retry_ = 0;  // the backoff timer; 0 if the link is not backing off
  Duration back_off_;
  Instant restart_grace_until_;  // the backoff does not grow before this time
  Instant dialled_at_;
  Instant connected_at_;
  Instant stream_since_ = Instant::Never();         // when the stream opened; a peer refuses it soon or never
  Instant refused_since_ = Instant::Never();        // the first of the consecutive refusals on this connection
  io::StreamEnd end_ = io::StreamEnd::kNotReached;  // how the last connection ended
  std::string reason_;                              // why the last connection ended
  bool has_worked_ = false;                         // the link has had a stable stream or an answered call
  bool has_reported_unreachable_ = false;
  bool is_upstream_ = false;  // the last stream ended with UNIMPLEMENTED, as upstream ends it
  PeerTraffic traffic_;
  io::Lifetime lifetime_;
};

}  // namespace metasrv::rpc
