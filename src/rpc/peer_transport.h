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
  std::size_t message_bytes_max =
      net::ServerOptions().message_bytes_max;  // raft_grpc_max_message_size, of what is sent unasked
  // Of messages that wait for one peer. The one that goes beyond it is the last, so that a message of any size gets
  // through.
  std::size_t queue_bytes_max = std::size_t{64} << 20U;
  // Calls on one connection. HTTP/2 has numbers for 2^30; the next call goes on a new connection.
  std::uint64_t calls_max = 1'000'000'000;
  Duration reconnect_min = Duration::Millis(50);  // grows by half after each failure (administration.md §6.2)
  Duration reconnect_max = Duration::Seconds(1);
  std::string secret = {};  // sent with every stream and call unless empty
  // Adds to the reason for a failure what an operator should know.
  // `has_worked`: this process has reached that peer before.
  std::function<std::string(std::string reason, io::ConnectionFault fault, bool has_worked)> explain = {};
  // Called when a peer that was or might have been reachable is not, once until it is reachable again.
  std::function<void(const Endpoint& peer, const std::string& reason)> on_unreachable = {};
};

// Figures of one peer, counted by this process.
struct PeerTraffic {
  bool connected = false;
  std::uint64_t sent_messages = 0;
  std::uint64_t sent_bytes = 0;
  std::uint64_t dropped_messages = 0;
  std::uint64_t failures = 0;          // connections that could not be made, or broke
  std::uint64_t connect_failures = 0;  // of these, those that never stood
};

struct TransportStats {
  std::map<Endpoint, PeerTraffic> peers;
  std::uint64_t received_messages = 0;
  std::uint64_t received_bytes = 0;
};

class PeerLink;

// Peers talk over one long-lived gRPC stream per direction (proto/peer.proto), and calls beside it on the same
// connection. Messages for a peer whose stream broke are dropped with it: Raft sends newer ones. Lives on the event
// loop.
class PeerTransport final : public io::Transport {
 public:
  // Everything borrowed outlives the transport. `ways`: how a peer can be dialled; when one does not work, the next is
  // tried.
  PeerTransport(PeerTransportOptions options, std::vector<io::Dialer*> ways, io::EventLoop& loop,
                const io::Clock& clock);
  // Ends all streams and calls that go out. Nothing is called back any more.
  ~PeerTransport() override;
  PeerTransport(const PeerTransport&) = delete;
  PeerTransport& operator=(const PeerTransport&) = delete;

  // What peers call, for the raft port. It admits every caller: server/access guards it. This outlives `methods`.
  void AddTo(net::Methods& methods);

  void Start(MessageHandler on_message, CallHandler on_call) override;
  void Send(const Endpoint& to, std::string bytes) override;
  void SendShared(const Endpoint& to, std::string head, std::shared_ptr<const std::string> rest) override;
  void Call(const Endpoint& to, std::string request, Duration timeout, CallDone done) override;
  void SetDisconnectHandler(DisconnectHandler on_disconnect) override;
  void RejectSender() override;
  void Reconnect(const Endpoint& to) override;
  [[nodiscard]] bool IsUpstream(const Endpoint& to) const override;

  [[nodiscard]] TransportStats Stats() const;

  // Ends all streams, also those of peers, so that no peer waits for more. Later calls fail. Requires: no message is
  // sent any more.
  void Stop();

 private:
  class Receiver;
  using CallRef = std::shared_ptr<net::ServerCall>;

  // False, and the call is answered, when the caller is not served.
  [[nodiscard]] bool Admit(net::ServerCall& call) const;
  void Deliver(const CallRef& call);
  void Answer(const CallRef& call, std::string_view bytes);
  // False: the handler has rejected the sender.
  [[nodiscard]] bool Take(std::string_view message);
  PeerLink& LinkTo(const Endpoint& to);

  const PeerTransportOptions options_;
  const std::vector<io::Dialer*> ways_;
  io::EventLoop& loop_;
  const io::Clock& clock_;
  MessageHandler on_message_;  // both empty: not started
  CallHandler on_call_;
  DisconnectHandler on_disconnect_;
  bool is_rejected_ = false;                      // the message that is being delivered
  std::map<std::uint64_t, Receiver*> receivers_;  // in the order of their streams, so that Stop is deterministic
  std::uint64_t last_receiver_ = 0;
  std::map<Endpoint, std::unique_ptr<PeerLink>> links_;
  std::uint64_t received_messages_ = 0;
  std::uint64_t received_bytes_ = 0;
  bool is_stopped_ = false;
  io::Lifetime lifetime_;
};

}  // namespace metasrv::rpc
