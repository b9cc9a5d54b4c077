// The machines of a cluster.
#include "sim/cluster/cluster.h"

#include <utility>

#include "sim/checkers/truth/histories.h"
#include "sim/cluster/restore.h"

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

Cluster::Cluster(io::World& world, const RunOptions& options, Histories& histories, Verdict& verdict, Probes& probes,
                 const Restored* restored)
    : world_(world),
      options_(options),
      histories_(histories),
      verdict_(verdict),
      probes_(probes),
      is_imported_(restored != nullptr || options.import_like != 0),
      network_(world),
      streams_(world, options.ToWorldFaults().streams),
      admin_(world),
      peers_(world, network_, options, verdict, probes),
      archive_(world, options, histories, verdict, probes),
      trace_(world) {
  network_.SetObserver(this);
  trace_.SetObserver([this](NodeId id, const TraceEvent& event) { OnTrace(At(id), event); });
  for (std::uint64_t i = 0; i < options.nodes; ++i) nodes_.emplace_back(options.first_id + i);
  for (const NodeId id : nodes_) AddMachine(id, id).volume.directory.is_imported = is_imported_;
  if (restored != nullptr) {
    histories_.main().checkers.OnRestored(*restored);
    histories_.Register(restored->membership.identity.cluster, histories_.main());
  }
  for (auto& [id, machine] : machines_) {
    if (restored != nullptr) {
      machine.storage->Import(restored->disks.at(id));
    } else if (is_imported_) {
      Import(machine);
    }
  }
}

Cluster::~Cluster() {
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
  machine.volume.directory = {.machine = id, .node = node};
  machine.hardware = std::make_unique<io::SimMachine>(world_, network_, id, FirstEndpointOf(id), faults);
  const auto on_step = [this, id](DiskStep step) {
    if (on_disk_step_) on_disk_step_(id, step);
  };
  machine.storage = std::make_unique<Storage>(
      StorageContext{world_, {options_.segment_bytes, options_.table_bytes, engine_images_}, verdict_, probes_},
      *machine.hardware,
      Storage::Listener{
          on_step,
          {[this, &machine](const io::LogBatch& batch) { OnLogIssued(machine, batch); },
           [this, id] { ObserverOf(id).OnLogDurable(id); }, [this, id] { ObserverOf(id).OnLogFailed(id); }},
          [this, id](LogId last, std::uint64_t sum, bool installed) {
            ObserverOf(id).OnState(id, last, sum, installed);
          },
          [this, &machine] { OnSetAside(machine); }});
  ids_.push_back(id);
  return machine;
}

bool Cluster::LearnsOnly(NodeId id) const {
  return NodeOf(id).value() >= options_.first_id + options_.nodes - options_.learners &&
         !Contains(former_learners_, NodeOf(id));
}

std::optional<NodeId> Cluster::Leader() const {
  std::optional<NodeId> leader;
  Term highest;
  for (const auto& [id, machine] : machines_) {
    if (!machine.process.node || !machine.process.node->raft().leads() || !histories_.InMain(id)) continue;
    const Term term = machine.process.node->raft().term();
    if (leader && term < highest) continue;
    leader = id;
    highest = term;
  }
  return leader;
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

}  // namespace metasrv::sim
