// The machines of a cluster.
#include "sim/cluster/cluster.h"

#include <functional>
#include <utility>

#include "common/check.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kDrift("clock.drift");
constexpr io::DrawKind kSkew("clock.skew");

// Uniform in [-limit, limit].
std::int64_t Symmetric(io::Draws& draws, const io::DrawKind& kind, NodeId id, std::int64_t limit) {
  const auto drawn = draws.BetweenAt(kind, io::ActorOf(id), 0, 0, 2 * static_cast<std::uint64_t>(limit));
  return static_cast<std::int64_t>(drawn) - limit;
}

}  // namespace

Endpoint FirstEndpointOf(NodeId id) { return {"n" + std::to_string(id.value()), 28004}; }

Cluster::Cluster(io::World& world, const RunOptions& options, Verdict& verdict, Probes& probes)
    : world_(world),
      options_(options),
      verdict_(verdict),
      probes_(probes),
      network_(world),
      streams_(world, options.ToWorldFaults().streams),
      admin_(world, std::bind_front(&Cluster::AnnounceControl, this)),
      peers_(world, network_, options, verdict, probes),
      archive_(world, options),
      trace_(world) {
  network_.SetObserver(this);
  trace_.SetObserver([this](NodeId id, const TraceEvent& event) { OnTrace(At(id), event); });
  for (std::uint64_t i = 0; i < options.nodes; ++i) nodes_.emplace_back(options.first_id + i);
  for (const NodeId id : nodes_) AddMachine(id, id);
}

void Cluster::Dismantle() {
  observers_.Clear();
  peers_.observers().Clear();
  for (auto& [id, machine] : machines_) {
    if (machine.process.step) machine.hardware->Crash();
    machine.process.node = nullptr;
    machine.process.server.reset();
    machine.process.platform.reset();
    machine.storage->Close();
  }
}

Cluster::Machine& Cluster::AddMachine(NodeId id, NodeId node) {
  io::Faults faults = options_.ToWorldFaults();
  faults.clock.drift_ppm = static_cast<std::int32_t>(Symmetric(world_.draws(), kDrift, id, faults.clock.drift_ppm));
  faults.clock.wall_skew_millis = Symmetric(world_.draws(), kSkew, id, faults.clock.wall_skew_millis);
  Machine& machine = machines_[id];
  machine.id = id;
  machine.secrecy = options_.peer_secret != 0 ? Secrecy::kDemandsSecret : Secrecy::kNone;
  machine.node = node;
  machine.hardware = std::make_unique<io::SimMachine>(world_, network_, id, FirstEndpointOf(id), faults);
  const auto report = [this, id](auto event) {
    return [this, id, event](const auto&... arguments) { observers_.Notify(event, id, arguments...); };
  };
  using O = ClusterObserver;
  machine.storage = std::make_unique<Storage>(
      StorageContext{world_, {options_.segment_bytes, options_.table_bytes, engine_images_}, verdict_, probes_},
      *machine.hardware,
      Storage::Listener{report(&O::OnDiskStep),
                        {report(&O::OnLogIssued), report(&O::OnLogDurable), report(&O::OnLogFailed)},
                        report(&O::OnState),
                        [this, &machine] { OnEmptied(machine, Emptying::kSetAside); }});
  ids_.push_back(id);
  return machine;
}

bool Cluster::LearnsOnly(NodeId id) const {
  return NodeOf(id).value() >= options_.first_id + options_.nodes - options_.learners &&
         !Contains(former_learners_, NodeOf(id));
}

NodeSet Cluster::UsedWithin(Duration span) const {
  NodeSet used;
  for (const auto& [id, machine] : machines_) {
    if (Contains(ids_, id) || world_.now() - machine.down_since <= span) used.push_back(id);
  }
  return used;
}

std::vector<Advice> Cluster::AdviceOf(NodeId id) const {
  const Process& process = At(id).process;
  std::vector<Advice> advice = {{NodeOf(id), process.node->status().remedy}};
  for (server::Finding& finding : process.server->findings()) {
    advice.push_back({NodeId(finding.node.value_or(NodeOf(id).value())), std::move(finding.remedy)});
  }
  return advice;
}

LogIndex Cluster::ReadableEnd(NodeId id) const { return EndOf(At(id).storage->state().last_applied()); }

void Cluster::DeclareSize(std::uint64_t size) {
  declared_size_ = size;
  observers_.Notify(&ClusterObserver::OnSizeDeclared, size);
}

void Cluster::Forward(NodeId id, pb::ForwardRequest request, std::function<void(const pb::ForwardReply&)> done) {
  if (const auto control = ControlRequestOf(request)) {
    done = [on_answer = AnnounceControl(id, *control), done = std::move(done)](const pb::ForwardReply& reply) {
      on_answer(ControlAnswerOf(reply));
      done(reply);
    };
  }
  Find(id)->Forward(std::move(request), std::move(done));
}

OnControlAnswer Cluster::AnnounceControl(NodeId id, const ControlRequest& request) {
  const std::uint64_t number = NewOperation();
  observers_.Notify(&ClusterObserver::OnControlSent, id, number, request);
  return [this, number](const ControlAnswer& answer) {
    observers_.Notify(&ClusterObserver::OnControlAnswered, number, answer);
  };
}

void Cluster::OnLeave(const io::Packet& packet) {
  observers_.Notify(&ClusterObserver::OnPacketSent, packet);
  if (packet.kind != io::PacketKind::kMessage) return;
  CHECK(message_.ParseFromArray(packet.bytes.data(), static_cast<int>(packet.bytes.size())));
  if (message_.cluster_id() != kForeignClusterId) observers_.Notify(&ClusterObserver::OnMessageSent, packet, message_);
}

void Cluster::OnArrive(const io::Packet& packet) { observers_.Notify(&ClusterObserver::OnPacketArrived, packet); }

void Cluster::OnDisconnect(NodeId node, NodeId peer) { observers_.Notify(&ClusterObserver::OnDisconnect, node, peer); }

}  // namespace metasrv::sim
