#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "sim/base/verdict.h"
#include "sim/checkers/invariants/transport_contract.h"
#include "sim/cluster/peers/peer_observer.h"

namespace metasrv::sim {

// Checks when the transport of one process opens and closes connections, and what it reports about them. Times are by
// the machine's clock.
class ConnectionCheck {
 public:
  using Connection = PeerObserver::Connection;

  // A connection may carry `calls_max` calls. `verdict` must outlive this object.
  ConnectionCheck(NodeId machine, std::uint64_t calls_max, Verdict& verdict)
      : machine_(machine), calls_max_(calls_max), verdict_(verdict) {}

  void OnBegun(const Connection& connection, Instant now);
  void OnConnected(const Connection& connection) {
    states_[connection.number].has_keepalive = connection.to.has_value();
  }
  void OnReceived(const Connection& connection, Instant now);
  // `event` is the number of the world's present event, here and in OnDisconnectHint.
  void OnClosed(const Connection& connection, io::StreamEnd end, std::uint64_t event);
  void OnReleased(const Connection& connection) { open_.erase(connection.number); }
  // These two concern the connection that has last received bytes. OnMessage returns its stream.
  void OnStreamOpened(TransportContract::Stream stream) { states_.at(receiving_).stream = stream; }
  [[nodiscard]] TransportContract::Stream OnMessage();

  void OnCallBegun(PeerObserver::Id id, const Endpoint& to, Instant now);
  void OnCallAccepted(PeerObserver::Id id);
  void OnCallEnded(PeerObserver::Id id, io::CallEnd end);
  void OnDisconnectHint(const Endpoint& peer, std::uint64_t event);
  // Describes a connection that has been silent since well before `since`, or that is older and has been replaced.
  // Returns an empty string if there is none.
  [[nodiscard]] std::string FindUseless(Instant since);

 private:
  struct State {
    std::uint64_t dial = 0;                // The value of Address::dials when the connection was dialled.
    TransportContract::Stream stream = 0;  // The last stream of messages that the dialling side has opened.
    bool has_keepalive = false;            // The connection is established between two nodes.
    Instant begun_at;
    Instant received_at;
  };
  // The history of the dials to one address.
  struct Address {
    std::uint64_t dials = 0;
    std::uint64_t refusals = 0;
    bool is_refused = false;  // The last dial was refused.
    Instant dialled_at;
    std::optional<std::uint64_t> closed_in;  // The event in which the peer has closed the newest connection.
    std::map<PeerObserver::Id, std::uint64_t> open_calls;  // For each call, the dial whose connection it uses.
    // How many more calls the newest connection may carry. This is nullopt until it has answered a call, because it
    // accepts any number while it connects.
    std::optional<std::uint64_t> calls_left;
  };
  struct Call {
    Address* address = nullptr;
    std::uint64_t earlier_refusals = 0;  // The refusals that cannot explain the call's failure.
  };

  [[nodiscard]] bool IsNewest(const Connection& connection);

  const NodeId machine_;
  const std::uint64_t calls_max_;
  Verdict& verdict_;
  std::map<std::uint64_t, const Connection*> open_;  // by number
  std::map<std::uint64_t, State> states_;            // likewise
  std::uint64_t receiving_ = 0;
  std::map<Endpoint, Address> addresses_;
  std::map<PeerObserver::Id, Call> calls_;
};

}  // namespace metasrv::sim
