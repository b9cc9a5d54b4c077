#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/sim/faults.h"
#include "io/sim/sim_names.h"
#include "io/sim/world.h"
#include "io/transport.h"

namespace metasrv::io {

class SimTransport;

enum class PacketKind : std::uint8_t { kMessage, kRequest, kReply, kUnreachable };

// One thing on the wire, as an observer sees it. `bytes` is valid during the call only.
struct Packet {
  std::uint64_t id = 0;  // counts sends from 1; a duplicate has the id of its original
  PacketKind kind{};
  NodeId from;
  NodeId to;
  std::uint32_t from_incarnation = 0;
  std::string_view bytes;
};

// Sees every packet. Runs inside the network's step: must not kill a node at once, but may schedule events.
class NetworkObserver {
 public:
  virtual ~NetworkObserver() = default;
  // The packet leaves its sender, whatever becomes of it: the moment at which its promises must be durable.
  virtual void OnLeave(const Packet& packet) = 0;
  // The packet is about to be handled by `packet.to`.
  virtual void OnArrive(const Packet& packet) = 0;
  // `node` is about to learn that `peer` has closed the connection.
  virtual void OnDisconnect(NodeId /*node*/, NodeId /*peer*/) {}
};

// The network of a world: packets of encoded bytes between registered nodes, with faults that are drawn under the names
// "net.*", the directed link as the actor and the link's packet number as the counter.
//
// Without reordering a link keeps its order, like one stream. Packets in flight survive cuts and the crash of either
// end: they may reach a later incarnation (ghosts). Replies reach only the incarnation that asked.
class SimNetwork {
 public:
  explicit SimNetwork(World& world, const NetworkFaults& faults = {});
  ~SimNetwork();
  SimNetwork(const SimNetwork&) = delete;
  SimNetwork& operator=(const SimNetwork&) = delete;

  // Makes a node known, or moves it to another address. Packets find it by the address at the time of sending.
  void Register(NodeId node, const Endpoint& endpoint);

  // --- Faults that the harness sets ---
  void SetFaults(const NetworkFaults& faults) { faults_ = faults; }
  [[nodiscard]] const NetworkFaults& faults() const { return faults_; }
  // While cut, what is sent is lost. Without a fault, everything between registered nodes is open.
  void CutOneWay(NodeId from, NodeId to, bool cut = true);
  void CutBothWays(NodeId a, NodeId b, bool cut = true);
  // Cuts a node off from all others registered so far. Deaf: nothing reaches it. Mute: nothing leaves it.
  void Isolate(NodeId node, bool cut = true);
  void MakeDeaf(NodeId node, bool cut = true);
  void MakeMute(NodeId node, bool cut = true);
  // Holds what would arrive on the link; opening it again delivers everything held, in order.
  void ClogOneWay(NodeId from, NodeId to, bool clogged = true);
  // Limits what the link carries, so that packets and segments queue. 0 ends the limit, but the queue still drains at
  // the old rate.
  void NarrowOneWay(NodeId from, NodeId to, std::uint64_t bytes_per_second) {
    LinkOf(from, to).bytes_per_second = bytes_per_second;
  }
  // Resets the connection on which `from` sends messages to `to`, if there is one. `from` learns of it after a network
  // delay, unless the link back is cut or clogged. The next message connects again.
  void ResetConnection(NodeId from, NodeId to);
  // Resets every connection to `node`, as its kernel does when the process exits.
  void CloseConnections(NodeId node);
  // Ends all cuts, clogs and limits, and mends the names.
  void Heal();
  // Lets a message or a request that has arrived arrive once more, now, whatever has become of both ends since. Nobody
  // waits for the reply to such a request.
  void Repeat(const Packet& packet);
  [[nodiscard]] bool IsCut(NodeId from, NodeId to) const;
  // When the last packet arrives that is on its way. Held and lost ones do not count.
  [[nodiscard]] Instant LastArrival() const { return last_arrival_; }
  // Returns the time until the links whose limit has ended have drained their queues.
  [[nodiscard]] Duration Backlog() const;

  // May change a message or a request that is about to arrive: a fault that checksums of the transport would not have
  // caught.
  using Mangler = std::function<void(const Packet& packet, std::string& bytes)>;
  void SetMangler(Mangler mangler) { mangler_ = std::move(mangler); }

  // Not owned; null for none.
  void SetObserver(NetworkObserver* observer) { observer_ = observer; }
  // Says what a packet is about, when the trace is detailed.
  using Describer = std::function<std::string(const Packet& packet)>;
  void SetDescriber(Describer describer) { describer_ = std::move(describer); }

  // Packets sent, arrived, and lost for any reason; duplicates count as arrivals only.
  struct Counts {
    std::uint64_t sent = 0;
    std::uint64_t arrived = 0;
    std::uint64_t lost = 0;
    std::uint64_t duplicated = 0;
    std::uint64_t ghosts = 0;  // arrived after their sender or the receiver it was sent to had died
  };
  [[nodiscard]] const Counts& counts() const { return counts_; }

  // --- For connections between machines (sim_pipe.h) ---
  [[nodiscard]] SimNames& names() { return names_; }
  [[nodiscard]] std::optional<NodeId> MachineAt(const Endpoint& endpoint) const;
  [[nodiscard]] const Endpoint& EndpointOf(NodeId machine) const { return stations_[PositionOf(machine)].endpoint; }
  // The machine has lost power and has not started again: its kernel answers nothing.
  [[nodiscard]] bool IsOff(NodeId node) const;
  [[nodiscard]] bool IsClogged(NodeId from, NodeId to) { return LinkOf(from, to).clogged; }
  // Runs `task` once, when the clog of the link ends.
  void AfterClog(NodeId from, NodeId to, Closure task) { LinkOf(from, to).after_clog.push_back(std::move(task)); }
  // The delay of the link's next TCP segment. A lost segment arrives with its retransmission.
  [[nodiscard]] Duration DrawSegmentDelay(NodeId from, NodeId to, std::uint64_t bytes);
  // Counts for LastArrival.
  void ExpectArrival(Instant when) { last_arrival_ = std::max(last_arrival_, when); }
  // ResetConnection calls `handler` too.
  void SetResetHandler(std::function<void(NodeId from, NodeId to)> handler) { on_reset_ = std::move(handler); }

  // --- For a transport over such connections: observer, mangler, counts and story treat its messages as packets ---
  // Gives the packet its id.
  void ReportSent(Packet& packet);
  // `bytes` are those of the packet. The mangler may change them.
  void ReportArrived(const Packet& packet, std::string& bytes);
  void ReportDisconnect(NodeId node, NodeId peer);
  // Duplicates and reorders a message that has left its connection. Returns true if the message is held back. Held and
  // repeated packets arrive at the receiver's SimTransport.
  [[nodiscard]] bool Disorder(const Packet& packet);

 private:
  friend class SimTransport;

  struct Flight {  // one copy of a packet on its way
    std::uint64_t id = 0;
    std::uint64_t call = 0;  // which Call of the sender; 0 for messages
    PacketKind kind{};
    std::uint32_t from = 0;  // positions in nodes_
    std::uint32_t to = 0;
    std::uint32_t from_incarnation = 0;
    std::uint32_t to_incarnation = 0;  // replies: the only life that may get it; others: the one there at sending
    std::string bytes;
  };
  struct Link {
    bool cut = false;
    bool clogged = false;
    std::uint64_t packets = 0;
    std::uint32_t connected = 0;         // the incarnation of the sender that has a connection; 0: none
    std::uint64_t bytes_per_second = 0;  // 0: no limit
    Instant busy_until;                  // with the bytes that are queued
    Instant last_arrival;
    std::vector<std::uint32_t> held;  // flights waiting for a clog to end
    std::vector<Closure> after_clog;
  };
  struct Station {
    NodeId id;
    Endpoint endpoint;
    SimTransport* transport = nullptr;  // of the living process, once started
    std::uint32_t closed_life = 0;      // the last incarnation that ended while the machine ran on
  };

  static constexpr std::uint32_t kUnknown = 0xffffffff;

  void Attach(std::uint32_t position, SimTransport* transport);
  void Detach(std::uint32_t position, SimTransport* transport);
  [[nodiscard]] std::uint32_t Find(const Endpoint& endpoint) const;
  [[nodiscard]] std::uint32_t PositionOf(NodeId node) const;
  [[nodiscard]] SimTransport* Listener(std::uint32_t position) const;
  Link& LinkOf(NodeId from, NodeId to);

  // Fills in ids and incarnations and sends. Requires: both ends are known.
  void Send(Flight flight);
  void SendReply(std::uint32_t from, std::uint32_t to, std::uint32_t to_incarnation, std::uint64_t call,
                 PacketKind kind, std::string bytes);
  [[nodiscard]] bool Loses(const Flight& flight, const Link& link, std::uint64_t number);
  // How long it takes until the link has carried `bytes` more.
  [[nodiscard]] Duration Transmit(Link& link, std::uint64_t bytes);
  Instant ArrivalOf(const Flight& flight, Link& link, std::uint64_t number);
  void MaybeDuplicate(const Flight& flight, std::uint64_t number);
  void Launch(Flight flight, Instant when);
  void Arrive(std::uint32_t slot);
  void Deliver(Flight flight);
  void Nobody(Flight flight);
  void SetCut(Link& link, NodeId from, NodeId to, bool cut);
  void SetClogged(Link& link, NodeId from, NodeId to, bool clogged);
  void Record(MarkKind kind, const Packet& packet);
  void Record(MarkKind kind, const Flight& flight) { Record(kind, PacketOf(flight)); }
  void ResetPacketConnection(NodeId from, NodeId to);
  [[nodiscard]] DrawActor ActorFor(const Flight& flight) const;
  [[nodiscard]] Flight FlightOf(const Packet& packet) const;
  [[nodiscard]] Packet PacketOf(const Flight& flight) const;
  [[nodiscard]] bool IsGhost(const Flight& flight) const;

  World& world_;
  NetworkFaults faults_;
  SimNames names_;
  NetworkObserver* observer_ = nullptr;
  Mangler mangler_;
  Describer describer_;
  std::function<void(NodeId from, NodeId to)> on_reset_;
  Counts counts_;
  Instant last_arrival_;
  std::uint64_t next_call_ = 1;
  std::vector<Station> stations_;
  std::map<Endpoint, std::uint32_t> by_endpoint_;
  std::vector<std::vector<Link>> links_;  // [from][to]
  std::vector<Flight> flights_;
  std::vector<std::uint32_t> free_flights_;
};

}  // namespace metasrv::io
