#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/time.h"
#include "io/clock.h"
#include "io/event_loop.h"
#include "io/lifetime.h"
#include "io/stream.h"
#include "io/transport.h"
#include "net/methods.h"
#include "net/server_session.h"

namespace metasrv::rpc {

struct PeerTransportOptions {
  // The largest one-way message (raft_grpc_max_message_size).
  std::size_t message_bytes_max = net::ServerOptions().message_bytes_max;
  // The limit on the messages that are queued for one peer. The message that crosses the limit is still queued, so that
  // a message of any size gets through.
  std::size_t queue_bytes_max = std::size_t{64} << 20U;
  // After this many calls the link opens a new connection, because HTTP/2 has only 2^30 stream ids for each.
  std::uint64_t calls_max = 1'000'000'000;
  Duration reconnect_min = Duration::Millis(50);  // grows by half after each failure (administration.md §6.2)
  Duration reconnect_max = Duration::Seconds(1);
  // Appends the headers that authenticate a stream or a call. May be empty.
  std::function<void(std::vector<net::Field>& headers)> add_credentials = {};
  // Adds hints for the operator to the reason for a failure. `has_worked` says whether this process has reached the
  // peer before.
  std::function<std::string(std::string reason, io::ConnectionFault fault, bool has_worked)> explain = {};
  // Called when a peer is found to be unreachable. It is not called again until the peer has been reachable in between.
  std::function<void(const Endpoint& peer, const std::string& reason)> on_unreachable = {};
};

// Traffic statistics for one peer, counted by this process.
struct PeerTraffic {
  bool connected = false;
  std::uint64_t sent_messages = 0;
  std::uint64_t sent_bytes = 0;
  std::uint64_t dropped_messages = 0;
  std::uint64_t failures = 0;          // connections that could not be made, or broke
  std::uint64_t connect_failures = 0;  // the failures in which the connection was never established
};

struct TransportStats {
  std::map<Endpoint, PeerTraffic> peers;
  std::uint64_t received_messages = 0;
  std::uint64_t received_bytes = 0;
};

class PeerLink;

// The io::Transport between nodes, over gRPC. Messages travel on one long-lived stream per direction
// (proto/peer.proto), and unary calls share its connection. When a stream breaks, its unsent messages are dropped, and
// Raft sends newer ones. Used only on the event loop.
class PeerTransport final : public io::Transport {
 public:
  // The dialers, `loop` and `clock` must outlive the transport. `dialers` are the alternatives for reaching a peer,
  // such as TLS and plaintext. When one fails, the next is tried.
  PeerTransport(PeerTransportOptions options, std::vector<io::Dialer*> dialers, io::EventLoop& loop,
                const io::Clock& clock);
  // Ends all outgoing streams and calls without running their callbacks.
  ~PeerTransport() override;
  PeerTransport(const PeerTransport&) = delete;
  PeerTransport& operator=(const PeerTransport&) = delete;

  // Registers the methods that peers call on the Raft port. They admit every caller; server/access adds the access
  // check. The transport must outlive `methods`.
  void AddTo(net::Methods& methods);

  void Start(MessageHandler on_message, CallHandler on_call) override;
  void Send(const Endpoint& to, std::string bytes) override;
  void SendShared(const Endpoint& to, std::string head, std::shared_ptr<const std::string> rest) override;
  void Call(const Endpoint& to, std::string request, Duration timeout, CallDone done) override;
  void CallInBulk(const Endpoint& to, std::string request, Duration timeout, CallDone done) override;
  [[nodiscard]] bool IsBacklogged(const Endpoint& to) const override;
  void SendAhead(const Endpoint& to, std::string bytes) override;
  void SetDisconnectHandler(DisconnectHandler on_disconnect) override;
  void RejectSender() override;
  void Reconnect(const Endpoint& to) override;
  [[nodiscard]] bool IsUpstream(const Endpoint& to) const override;

  [[nodiscard]] TransportStats Stats() const;

  // Ends all outgoing and incoming streams, so that no peer waits for more. Later calls fail. Requires: no message is
  // sent from now on.
  void Stop();

 private:
  class Receiver;
  using CallRef = std::shared_ptr<net::ServerCall>;

  // Returns false, and fails the call, if the transport has not started or has stopped.
  [[nodiscard]] bool Admit(net::ServerCall& call) const;
  void Deliver(const CallRef& call);
  void Answer(const CallRef& call, std::string_view bytes);
  // Passes `message` to the message handler. Returns false if the handler has called RejectSender.
  [[nodiscard]] bool DeliverMessage(std::string_view message);
  void StartCall(const Endpoint& to, std::string request, Duration timeout, bool is_urgent, CallDone done);
  PeerLink& LinkTo(const Endpoint& to);

  const PeerTransportOptions options_;
  const std::vector<io::Dialer*> dialers_;
  io::EventLoop& loop_;
  const io::Clock& clock_;
  MessageHandler on_message_;  // both handlers are empty until Start
  CallHandler on_call_;
  DisconnectHandler on_disconnect_;
  bool is_rejected_ = false;                      // RejectSender was called for the message that is being delivered
  std::map<std::uint64_t, Receiver*> receivers_;  // in the order of their streams, so that Stop is deterministic
  std::uint64_t last_receiver_ = 0;
  std::map<Endpoint, std::unique_ptr<PeerLink>> links_;
  std::uint64_t received_messages_ = 0;
  std::uint64_t received_bytes_ = 0;
  bool is_stopped_ = false;
  io::Lifetime lifetime_;
};

}  // namespace metasrv::rpc
