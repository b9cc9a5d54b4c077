// The way of a packet through SimNetwork: departure, arrival.

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "io/sim/sim_network.h"
#include "io/sim/sim_transport.h"

namespace metasrv::io {
namespace {

constexpr DrawKind kLoss("net.loss");
constexpr DrawKind kDelay("net.delay");
constexpr DrawKind kReorder("net.reorder");
constexpr DrawKind kHold("net.hold");
constexpr DrawKind kTail("net.tail");
constexpr DrawKind kTailDelay("net.tail_delay");
constexpr DrawKind kDuplicate("net.duplicate");
constexpr DrawKind kDuplicateDelay("net.duplicate_delay");
constexpr DrawKind kResetDelay("net.reset_delay");
constexpr DrawKind kRetransmit("net.retransmit");
// From a fast retransmit to Linux's minimum retransmission timeout.
constexpr Duration kRetransmitMin = Duration::Millis(2);
constexpr Duration kRetransmitMax = Duration::Millis(200);

}  // namespace

DrawActor SimNetwork::ActorFor(const Flight& flight) const {
  return ActorOf(stations_[flight.from].id, stations_[flight.to].id);
}

Packet SimNetwork::PacketOf(const Flight& flight) const {
  return {flight.id,   flight.kind, stations_[flight.from].id, stations_[flight.to].id, flight.from_incarnation,
          flight.bytes};
}

void SimNetwork::Record(MarkKind kind, const Packet& packet) {
  const bool arrived = kind == MarkKind::kArrived;
  world_.Note(kind, arrived ? packet.to : packet.from, arrived ? packet.from : packet.to, packet.id,
              packet.bytes.size());
  if (world_.trace().detailed() && describer_ && !arrived) world_.trace().Describe(describer_(packet));
}

// --- Departure ---

void SimNetwork::Send(Flight flight) {
  flight.id = ++counts_.sent;
  flight.from_incarnation = world_.Incarnation(stations_[flight.from].id);
  if (flight.kind == PacketKind::kMessage || flight.kind == PacketKind::kRequest) {
    flight.to_incarnation = world_.Incarnation(stations_[flight.to].id);
  }
  world_.Mix(Hash64(flight.bytes, static_cast<std::uint64_t>(flight.kind)));
  // Refusals come from a machine, not from a node: they promise nothing.
  if (observer_ != nullptr && flight.kind != PacketKind::kUnreachable) observer_->OnLeave(PacketOf(flight));

  Link& link = links_[flight.from][flight.to];
  const std::uint64_t number = link.packets++;
  if (Loses(flight, link, number)) {
    ++counts_.lost;
    return Record(MarkKind::kLost, flight);
  }
  Record(MarkKind::kSent, flight);
  MaybeDuplicate(flight, number);
  const Instant when = ArrivalOf(flight, link, number);
  Launch(std::move(flight), when);
}

void SimNetwork::SendReply(std::uint32_t from, std::uint32_t to, std::uint32_t to_incarnation, std::uint64_t call,
                           PacketKind kind, std::string bytes) {
  Flight flight;
  flight.call = call;
  flight.kind = kind;
  flight.from = from;
  flight.to = to;
  flight.to_incarnation = to_incarnation;
  flight.bytes = std::move(bytes);
  Send(std::move(flight));
}

bool SimNetwork::Loses(const Flight& flight, const Link& link, std::uint64_t number) {
  return link.cut || world_.draws().ChanceAt(kLoss, ActorFor(flight), number, faults_.loss_ppm);
}

Duration SimNetwork::Transmit(Link& link, std::uint64_t bytes) {
  if (link.bytes_per_second == 0) return {};
  const auto micros = static_cast<std::int64_t>(bytes * 1'000'000 / link.bytes_per_second);
  link.busy_until = std::max(link.busy_until, world_.now()) + Duration::Micros(micros);
  return link.busy_until - world_.now();
}

Instant SimNetwork::ArrivalOf(const Flight& flight, Link& link, std::uint64_t number) {
  Draws& draws = world_.draws();
  const DrawActor actor = ActorFor(flight);
  Instant when = world_.now() + Transmit(link, flight.bytes.size()) +
                 draws.BetweenAt(kDelay, actor, number, faults_.delay_min, faults_.delay_max);
  if (draws.ChanceAt(kTail, actor, number, faults_.tail_ppm)) {
    when = when + draws.BetweenAt(kTailDelay, actor, number, Duration(), faults_.tail_max);
  }
  // Calls are streams of their own; only messages keep the order of their link.
  if (flight.kind != PacketKind::kMessage || draws.ChanceAt(kReorder, actor, number, faults_.reorder_ppm)) return when;
  link.last_arrival = std::max(link.last_arrival, when);
  return link.last_arrival;
}

void SimNetwork::MaybeDuplicate(const Flight& flight, std::uint64_t number) {
  if (flight.kind != PacketKind::kMessage) return;
  Draws& draws = world_.draws();
  const DrawActor actor = ActorFor(flight);
  if (!draws.ChanceAt(kDuplicate, actor, number, faults_.duplicate_ppm)) return;
  ++counts_.duplicated;
  const Duration low = std::min(faults_.delay_min, faults_.duplicate_delay_max);
  Launch(flight, world_.now() + draws.BetweenAt(kDuplicateDelay, actor, number, low, faults_.duplicate_delay_max));
}

SimNetwork::Flight SimNetwork::FlightOf(const Packet& packet) const {
  CHECK(packet.kind == PacketKind::kMessage || packet.kind == PacketKind::kRequest);
  Flight flight;
  flight.id = packet.id;
  flight.kind = packet.kind;
  flight.from = PositionOf(packet.from);
  flight.to = PositionOf(packet.to);
  flight.from_incarnation = packet.from_incarnation;
  flight.to_incarnation = world_.Incarnation(packet.to);
  flight.bytes = packet.bytes;
  return flight;
}

void SimNetwork::Repeat(const Packet& packet) {
  ++counts_.duplicated;
  Launch(FlightOf(packet), world_.now());
}

void SimNetwork::Launch(Flight flight, Instant when) {
  last_arrival_ = std::max(last_arrival_, when);
  const std::uint64_t id = flight.id;
  const Actor owner = Actor::AnyLife(stations_[flight.to].id);
  std::uint32_t slot = 0;
  if (free_flights_.empty()) {
    slot = static_cast<std::uint32_t>(flights_.size());
    flights_.push_back(std::move(flight));
  } else {
    slot = free_flights_.back();
    free_flights_.pop_back();
    flights_[slot] = std::move(flight);
  }
  world_.At(when, owner, EventKind::kArrival, id, [this, slot] { Arrive(slot); });
}

// --- Arrival ---

void SimNetwork::Arrive(std::uint32_t slot) {
  Link& link = links_[flights_[slot].from][flights_[slot].to];
  if (link.clogged) {
    link.held.push_back(slot);
    return;
  }
  Flight flight = std::move(flights_[slot]);
  free_flights_.push_back(slot);
  Deliver(std::move(flight));
}

bool SimNetwork::IsGhost(const Flight& flight) const {
  return flight.from_incarnation != world_.Incarnation(stations_[flight.from].id) ||
         flight.to_incarnation != world_.Incarnation(stations_[flight.to].id) ||
         !world_.Alive(stations_[flight.from].id);
}

void SimNetwork::Deliver(Flight flight) {
  SimTransport* listener = Listener(flight.to);
  const bool is_answer = flight.kind == PacketKind::kReply || flight.kind == PacketKind::kUnreachable;
  const bool stale = is_answer && flight.to_incarnation != world_.Incarnation(stations_[flight.to].id);
  if (listener == nullptr || stale) return Nobody(std::move(flight));
  ++counts_.arrived;
  if (IsGhost(flight)) ++counts_.ghosts;
  Record(MarkKind::kArrived, flight);
  if (observer_ != nullptr) observer_->OnArrive(PacketOf(flight));
  if (flight.kind == PacketKind::kMessage) links_[flight.from][flight.to].connected = flight.from_incarnation;
  if (mangler_ && !is_answer) mangler_(PacketOf(flight), flight.bytes);
  listener->Handle(std::move(flight));
}

// Nobody listens: a request is refused by the machine's address, all else is lost.
void SimNetwork::Nobody(Flight flight) {
  ++counts_.lost;
  Record(MarkKind::kLost, flight);
  if (flight.kind != PacketKind::kRequest) return;
  SendReply(flight.to, flight.from, flight.from_incarnation, flight.call, PacketKind::kUnreachable, {});
}

// --- Connections ---

void SimNetwork::ResetConnection(NodeId from, NodeId to) {
  if (on_reset_) on_reset_(from, to);
  ResetPacketConnection(from, to);
}

void SimNetwork::ResetPacketConnection(NodeId from, NodeId to) {
  const std::uint32_t life = std::exchange(LinkOf(from, to).connected, 0);
  const Link& back = LinkOf(to, from);
  if (life == 0 || back.cut || back.clogged) return;
  const Duration delay =
      world_.draws().BetweenAt(kResetDelay, ActorOf(to, from), back.packets, faults_.delay_min, faults_.delay_max);
  const auto notify = [this, from, to, life, address = stations_[PositionOf(to)].endpoint] {
    SimTransport* listener = Listener(PositionOf(from));
    if (listener == nullptr || world_.Incarnation(from) != life || !listener->on_disconnect_) return;
    world_.Remark(MarkKind::kNote, {}, {}, 0,
                  "n" + std::to_string(from.value()) + " loses its connection to " + ToString(address));
    if (observer_ != nullptr) observer_->OnDisconnect(from, to);
    listener->on_disconnect_(address);
  };
  last_arrival_ = std::max(last_arrival_, world_.now() + delay);
  world_.At(world_.now() + delay, Actor::AnyLife(from), EventKind::kArrival, 0, notify);
}

void SimNetwork::CloseConnections(NodeId node) {
  stations_[PositionOf(node)].closed_life = world_.Incarnation(node);
  for (const Station& other : stations_) ResetPacketConnection(other.id, node);
}

// --- Transports over streams ---

Duration SimNetwork::DrawSegmentDelay(NodeId from, NodeId to, std::uint64_t bytes) {
  Link& link = LinkOf(from, to);
  const std::uint64_t number = link.packets++;
  const DrawActor actor = ActorOf(from, to);
  Draws& draws = world_.draws();
  Duration delay = Transmit(link, bytes) + draws.BetweenAt(kDelay, actor, number, faults_.delay_min, faults_.delay_max);
  if (draws.ChanceAt(kTail, actor, number, faults_.tail_ppm)) {
    delay = delay + draws.BetweenAt(kTailDelay, actor, number, Duration(), faults_.tail_max);
  }
  if (!draws.ChanceAt(kLoss, actor, number, faults_.loss_ppm)) return delay;
  return delay + draws.BetweenAt(kRetransmit, actor, number, kRetransmitMin, kRetransmitMax);
}

void SimNetwork::ReportSent(Packet& packet) {
  packet.id = ++counts_.sent;
  if (observer_ != nullptr) observer_->OnLeave(packet);
  Record(MarkKind::kSent, packet);
}

void SimNetwork::ReportArrived(const Packet& packet, std::string& bytes) {
  ++counts_.arrived;
  if (!world_.Alive(packet.from) || packet.from_incarnation != world_.Incarnation(packet.from)) ++counts_.ghosts;
  Record(MarkKind::kArrived, packet);
  if (observer_ != nullptr) observer_->OnArrive(packet);
  if (mangler_ && packet.kind != PacketKind::kReply) mangler_(packet, bytes);
}

bool SimNetwork::Disorder(const Packet& packet) {
  if (faults_.duplicate_ppm == 0 && faults_.reorder_ppm == 0) return false;
  Flight flight = FlightOf(packet);
  const DrawActor actor = ActorFor(flight);
  MaybeDuplicate(flight, packet.id);
  if (!world_.draws().ChanceAt(kReorder, actor, packet.id, faults_.reorder_ppm)) return false;
  const Duration delay = world_.draws().BetweenAt(kHold, actor, packet.id, faults_.delay_min, faults_.delay_max);
  Launch(std::move(flight), world_.now() + delay);
  return true;
}

void SimNetwork::ReportDisconnect(NodeId node, NodeId peer) {
  world_.Remark(MarkKind::kNote, {}, {}, 0,
                "n" + std::to_string(node.value()) + " loses its connection to n" + std::to_string(peer.value()));
  if (observer_ != nullptr) observer_->OnDisconnect(node, peer);
}

}  // namespace metasrv::io
