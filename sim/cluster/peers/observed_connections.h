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

inline constexpr Property kStreamIdsLast = {
    "a connection is replaced in time",
    "A peer connection carries a limited number of calls, because HTTP/2 never reuses a stream id.",
    "RFC 9113, §5.1.1"};

// The peer connections of one process, dialled and accepted. Passes everything on, and checks when they begin and end.
class ObservedConnections final : public io::Dialer {
 public:
  // What is known of the dials to one address.
  struct Address {
    std::uint64_t dials = 0;
    std::uint64_t refusals = 0;
    bool is_refused = false;  // the last dial
    Instant dialled_at;
    // The dial that each open call uses; kept by the transport's observer.
    std::map<TransportContract::Id, std::uint64_t> open_calls;
    // That the last dial may still carry. None: it has yet to answer one, and takes any number until it is connected.
    std::optional<std::uint64_t> calls_left;
  };

  // Both outlive this, and this outlives its connections.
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
  // Both require that an accepted connection is handing over what it has received.
  void OnStreamOpened();
  [[nodiscard]] TransportContract::Stream OnMessage();
  // The other side has closed or reset the newest connection to `to`, and the transport is being told.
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
  Connection* receiving_ = nullptr;
  std::optional<Endpoint> disconnecting_;
  io::TimerId timer_ = 0;
};

}  // namespace metasrv::sim
