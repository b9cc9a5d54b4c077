#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "io/sim/sim_machine.h"
#include "io/transport.h"
#include "sim/cluster/peers/peer_network.h"

namespace metasrv::sim {

// Sits between a node and production's transport. Reports all traffic to the SimNetwork, as if it were packets, and to
// the observers of the PeerNetwork. Each message and request is prefixed with an id that identifies it on arrival. What
// the SimNetwork holds back or repeats reaches the node from here too.
class ObservedTransport final : public io::Transport {
 public:
  // Everything borrowed outlives this.
  ObservedTransport(PeerNetwork& peers, io::SimMachine& machine, io::Transport& transport);

  void Start(MessageHandler on_message, CallHandler on_call) override;
  void Send(const Endpoint& to, std::string bytes) override;
  void SendShared(const Endpoint& to, std::string head, std::shared_ptr<const std::string> rest) override;
  void Call(const Endpoint& to, std::string request, Duration timeout, CallDone done) override;
  void CallInBulk(const Endpoint& to, std::string request, Duration timeout, CallDone done) override;
  [[nodiscard]] bool IsBacklogged(const Endpoint& to) const override { return transport_.IsBacklogged(to); }
  void SendAhead(const Endpoint& to, std::string bytes) override;
  void SetDisconnectHandler(DisconnectHandler on_disconnect) override;
  void RejectSender() override;
  void Reconnect(const Endpoint& to) override { transport_.Reconnect(to); }
  [[nodiscard]] bool IsUpstream(const Endpoint& to) const override { return transport_.IsUpstream(to); }

 private:
  using Id = PeerObserver::Id;
  struct Link {
    std::optional<NodeId> machine = {};  // the machine that most recently had the address
    std::optional<NodeId> former = {};   // the machine that had it before, to which the connection may still lead
  };

  [[nodiscard]] bool IsAlive() const { return peers_.world_.Alive(actor_); }
  Link& LinkTo(const Endpoint& to);
  // Reports `bytes` as sent, and returns them with id and padding.
  [[nodiscard]] std::string Wrap(io::PacketKind kind, const Link& link, std::string_view bytes);
  // Returns the transmission `id` as it arrives here, with `bytes` without id and padding.
  [[nodiscard]] io::Packet Unwrap(Id id, std::string_view bytes) const;
  // Reports `packet` as arrived, and returns its bytes, which a fault may have changed.
  [[nodiscard]] std::string Arrive(const io::Packet& packet);
  void StartCall(decltype(&io::Transport::Call) call, const Endpoint& to, std::string request, Duration timeout,
                 CallDone done);
  void Pad(std::string& bytes);
  void Respond(Id id, std::string reply, Responder& respond);
  void EndCall(Id id, io::CallEnd end, std::string text, CallDone& done);

  PeerNetwork& peers_;
  io::SimMachine& machine_;
  const io::Actor actor_;
  io::Transport& transport_;
  std::map<Endpoint, Link> links_;
  bool is_in_stream_ = false;  // The node is handling a message of a connection.
};

}  // namespace metasrv::sim
