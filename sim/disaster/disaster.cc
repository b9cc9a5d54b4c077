#include "sim/disaster/disaster.h"

#include <string>

#include "sim/checkers/invariants/node_view.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kClient("disaster.client");
constexpr io::DrawKind kSnapshot("disaster.snapshot");
constexpr io::DrawKind kFate("disaster.fate");
constexpr io::DrawKind kDown("disaster.down");
constexpr std::size_t kSnapshotsMax = 4;

Duration Millis(std::uint64_t count) { return Duration::Millis(static_cast<std::int64_t>(count)); }

}  // namespace

void Disaster::Start() {
  Ask(0);
  for (const NodeId machine : cluster_.ids()) TakeSnapshot(machine);
}

// Each write has a value of its own, so that no two histories are equal.
void Disaster::Ask(std::uint64_t number) {
  Prng prng(world_.draws().RawAt(kClient, 0, number));
  world_.After(Millis(prng.Between(1, 30)), [this, number] { Ask(number + 1); });
  const NodeId machine = cluster_.ids()[prng.Below(cluster_.ids().size())];
  if (!cluster_.Running(machine)) return;
  // The checker sees every view.
  if (prng.Below(2) == 0 || !cluster_.Ready(machine)) return cluster_.Read(machine, [](const node::ReadResult&) {});
  pb::Command command;
  command.mutable_upsert_kv()->set_key("k/" + std::to_string(prng.Below(options_.keys)));
  command.mutable_upsert_kv()->mutable_value()->set_update(std::to_string(number));
  cluster_.Write(machine, std::move(command), [](const node::Outcome&) {});
}

void Disaster::TakeSnapshot(NodeId machine) {
  world_.After(Millis(world_.draws().Between(kSnapshot, io::ActorOf(machine), 100, 1500)),
               [this, machine] { TakeSnapshot(machine); });
  std::vector<Storage::Volume>& kept = snapshots_[machine];
  kept.push_back(cluster_.storage(machine).TakeVolume());
  if (kept.size() > kSnapshotsMax) kept.erase(kept.begin());
}

void Disaster::Strike() {
  probes_.Hit(Probe::k_disaster);
  for (const NodeId machine : cluster_.ids()) {
    const std::uint64_t fate = world_.draws().Between(kFate, io::ActorOf(machine), 0, 11);
    if (fate < 2) continue;
    if (fate == 2 && cluster_.Running(machine)) {
      world_.Note("a file of " + Name(machine) + " is corrupt");
      cluster_.storage(machine).CorruptLog();
    }
    cluster_.Crash(machine);
    if (fate == 3) {
      world_.Note("the volume of " + Name(machine) + " is lost");
      cluster_.WipeDisk(machine);
    } else if (fate > 4) {
      world_.Note("the volume of " + Name(machine) + " returns to a snapshot");
      const std::vector<Storage::Volume>& kept = snapshots_.at(machine);
      cluster_.PutBack(machine, kept[world_.draws().Between(kFate, io::ActorOf(machine), 0, kept.size() - 1)]);
    }
    StartLater(machine);
  }
}

node::NodeOptions Disaster::Configure(NodeId machine) {
  node::NodeOptions options = options_.ToNodeOptions(machine);
  options.raft_advertise = cluster_.EndpointOf(machine);
  options.grpc_advertise = ToString(ApiEndpointOf(machine));
  options.learner = cluster_.LearnsOnly(machine);
  const bool is_first = machine == cluster_.ids().front();
  options.bootstrap_if_empty = options_.bootstrap_if_empty != 0 && options_.nodes > 1 && !options.learner;
  options.single = is_first && !options.bootstrap_if_empty;
  for (const NodeId other : Without(cluster_.ids(), machine)) {
    if (!options.single) options.join.push_back(cluster_.EndpointOf(other));
  }
  return options;
}

void Disaster::OnExit(NodeId machine, ExitReason reason) {
  probes_.Hit(Probe::k_divergence_detected, reason == ExitReason::kContradicted ? 1 : 0);
  StartLater(machine);
}

void Disaster::StartLater(NodeId machine) {
  world_.After(Millis(world_.draws().Between(kDown, io::ActorOf(machine), 100, 2000)),
               [this, machine] { cluster_.Start(machine); });
}

}  // namespace metasrv::sim
