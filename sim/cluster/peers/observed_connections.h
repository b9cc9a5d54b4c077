#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "io/sim/sim_machine.h"
#include "io/stream.h"
#include "sim/cluster/peers/peer_network.h"

namespace metasrv::sim {

inline constexpr Duration kDialPauseMin = Duration::Millis(50);

inline constexpr Property kDialsBackOff = {
    "a link backs off", "After a refused dial, the next one begins at least 50 ms after it.", "src/rpc/README.md"};
inline constexpr Property kConnectionsEnd = {
    "useless connections are closed",
    "A node closes a peer connection that stays silent, and one that it has replaced once its calls have ended.",
    "src/rpc/README.md"};

inline constexpr Property kStreamIdsSuffice = {
    "a connection is replaced in time",
    "A peer connection carries a limited number of calls, because HTTP/2 never reuses a stream id.",
    "RFC 9113, §5.1.1"};

// Wraps the dialled and the accepted peer connections of one process. Forwards everything unchanged, and checks when
// connections are opened and closed.
class ObservedConnections final : public io::Dialer {
 public:
  // The history of the dials to one address.
  struct Address {
    std::uint64_t dials = 0;
    std::uint64_t refusals = 0;
    bool is_refused = false;  // whether the last dial was refused
    Instant dialled_at;
    // For each open call, the number of the dial whose connection it uses. ObservedTransport maintains this map.
    std::map<TransportContract::Id, std::uint64_t> open_calls;
    // How many more calls the newest connection may carry. Nullopt until it has answered a call, because it accepts any
    // number while it connects.
    std::optional<std::uint64_t> calls_left;
  };

  // Both arguments outlive this object, which outlives its connections.
  ObservedConnections(PeerNetwork& peers, io::SimMachine& machine);
  ~ObservedConnections() override;
  ObservedConnections(const ObservedConnections&) = delete;
  ObservedConnections& operator=(const ObservedConnections&) = delete;

  [[nodiscard]] std::unique_ptr<io::Stream> Dial(const Endpoint& to) override;
  void Demote(const Endpoint& to, const std::string& address) override;
  void Confirm(const Endpoint& to, const std::string& address) override { names_.Confirm(to, address); }
  [[nodiscard]] std::unique_ptr<io::Listener> Listen();

  [[nodiscard]] Address& AddressOf(const Endpoint& to) { return addresses_[to]; }
  // The call `id`, one of the open calls of `address`, has got its reply.
  void OnCallAnswered(Address& address, TransportContract::Id id);
  // Requires, for both functions: an accepted connection is delivering received bytes to its handler.
  void OnStreamOpened();
  [[nodiscard]] TransportContract::Stream OnMessage();
  // Returns true while the transport is being notified that the peer has closed or reset the newest connection to `to`.
  [[nodiscard]] bool IsDisconnecting(const Endpoint& to) const { return disconnecting_ == to; }

 private:
  class Connection;
  class Listener;

  void Tick();

  PeerNetwork& peers_;
  io::SimMachine& machine_;
  io::NameCache names_;
  std::map<Endpoint, Address> addresses_;
  std::map<std::uint64_t, Connection*> open_;
  std::uint64_t last_connection_ = 0;
  Connection* receiving_ = nullptr;  // the connection that is delivering bytes to its handler
  std::optional<Endpoint> disconnecting_;
  io::TimerId timer_ = 0;
};

}  // namespace metasrv::sim
