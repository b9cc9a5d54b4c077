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

inline constexpr const char* kSecretHeader = "x-databend-meta-raft-secret";
// The status with which a receiver ends a stream whose messages were meant for another node.
inline constexpr net::Code kMisrouted = net::Code::kFailedPrecondition;

// The sending side towards one peer: a connection that is made when there is something to say, the stream of messages
// on it, and calls beside that.
class PeerLink {
 public:
  // Everything borrowed outlives the link.
  PeerLink(const Endpoint& to, const PeerTransportOptions& options, const std::vector<io::Dialer*>& ways,
           io::EventLoop& loop, const io::Clock& clock, const io::Transport::DisconnectHandler& on_disconnect);
  // Nobody is told.
  ~PeerLink();
  PeerLink(const PeerLink&) = delete;
  PeerLink& operator=(const PeerLink&) = delete;

  void Send(std::string bytes);
  void SendShared(std::string head, std::shared_ptr<const std::string> rest);
  void Call(std::string request, Duration timeout, io::Transport::CallDone done);
  // See io::Transport::Reconnect. Open calls finish on the old connection.
  void Reconnect();
  // The link has no connection and has not needed one for a long time.
  [[nodiscard]] bool IsUnused() const;
  [[nodiscard]] const PeerTraffic& traffic() const { return traffic_; }
  [[nodiscard]] bool is_upstream() const { return is_upstream_ && !IsStreamStable(); }

 private:
  class Messages;
  class PendingCall;

  [[nodiscard]] bool HasRoomFor(std::size_t bytes) const;
  // Makes what is missing: a connection, and the stream on it.
  void Connect();
  void Dial();
  // The connection has had all its calls.
  [[nodiscard]] bool IsUsedUp() const;
  // The peer has refused the stream for so long that the name may lead elsewhere by now.
  [[nodiscard]] bool IsRefusedForLong() const;
  [[nodiscard]] bool IsStreamStable() const;
  [[nodiscard]] bool HasWayFailed() const;
  // Calls that began on the connection end there. Everything else needs another one.
  void Retire();
  std::shared_ptr<net::ClientCall> Open(std::string_view path, std::shared_ptr<net::AnswerHandler> handler);
  void Write(std::string bytes);
  void OnConnected();
  void OnAnswered();
  [[nodiscard]] std::string Explained(const std::string& reason, io::ConnectionFault fault) const;
  void OnEnd(io::StreamEnd end, const std::string& reason);
  void OnStreamEnd(const net::CallEnd& end);
  void OnStreamLost(const std::string& reason, io::ConnectionFault fault);
  // Nothing is tried for a while, and then if there is something to say.
  void BackOff(const std::string& reason, io::ConnectionFault fault);
  [[nodiscard]] std::vector<net::Field> Headers() const;

  const Endpoint to_;
  const PeerTransportOptions& options_;
  const std::vector<io::Dialer*>& ways_;
  std::size_t way_ = 0;  // the one in use
  io::EventLoop& loop_;
  const io::Clock& clock_;
  const io::Transport::DisconnectHandler& on_disconnect_;
  std::unique_ptr<ClientConnection> connection_;
  std::uint64_t connection_number_ = 0;
  std::uint64_t calls_ = 0;    // on that connection
  bool is_confirmed_ = false;  // its address, to the dialer
  // By number: those that take no more calls, until the last call was told how it ended.
  std::map<std::uint64_t, std::unique_ptr<ClientConnection>> ending_;
  std::shared_ptr<net::ClientCall> stream_;
  const Messages* messages_ = nullptr;  // the handler of that stream
  std::deque<std::string> queue_;       // while there is no stream
  std::size_t queue_bytes_ = 0;
  io::TimerId retry_ = 0;  // set: it backs off
  Duration back_off_;
  Instant restarts_until_;  // the pauses do not grow before
  Instant dialled_at_;
  Instant connected_at_;
  Instant stream_since_ = Instant::Never();         // a peer that refuses the stream does so soon after this
  Instant refused_since_ = Instant::Never();        // the first of the refusals in a row on this connection
  io::StreamEnd end_ = io::StreamEnd::kNotReached;  // of the last connection ...
  std::string reason_;                              // ... and why
  bool has_worked_ = false;
  bool told_unreachable_ = false;
  bool is_upstream_ = false;  // the last stream ended as databend-meta ends it
  PeerTraffic traffic_;
  io::Lifetime lifetime_;
};

}  // namespace metasrv::rpc
