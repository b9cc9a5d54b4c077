#include "sim/actors/disaster.h"

#include <algorithm>
#include <string>

#include "sim/actors/workload/api_requests.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kClient("disaster.client");
constexpr io::DrawKind kSnapshot("disaster.snapshot");
constexpr io::DrawKind kFate("disaster.fate");
constexpr io::DrawKind kDowntime("disaster.down");
constexpr io::DrawKind kRollbackScenario("disaster.aim");
constexpr std::size_t kSnapshotsMax = 4;
constexpr std::uint64_t kTrackedOneIn = 4;  // One write in this many has its own key, and WriteCopies tracks it.
constexpr std::uint64_t kResentOneIn = 4;   // One untracked write in this many is resent by Databend's retry rules.

}  // namespace

void Disaster::Start() {
  SendRequest(0);
  for (const NodeId machine : cluster_.ids()) TakeSnapshot(machine);
}

void Disaster::Stop() {
  is_over_ = true;
  databend_.Stop();
}

// Sends a random read or write, and schedules the next one. Each write has a unique value, so that two different
// histories never have equal content.
void Disaster::SendRequest(std::uint64_t number) {
  if (is_over_) return;
  Prng prng(world_.draws().RawAt(kClient, 0, number));
  world_.After(Millis(prng.Between(1, 30)), [this, number] { SendRequest(number + 1); });
  const NodeId machine = cluster_.ids()[prng.Below(cluster_.ids().size())];
  if (!cluster_.Running(machine)) return;
  // The result of a read is ignored here, because DisasterCheck sees the view that serves it.
  if (prng.Below(2) == 0 || !cluster_.Ready(machine))
    return client_.Get(machine, "k/0", [](std::optional<bool> /*exists*/) {});
  pb::Command command;
  const bool is_tracked = prng.Below(kTrackedOneIn) == 0;
  command.mutable_upsert_kv()->set_key(is_tracked ? WriteCopies::KeyOf(number)
                                                  : "k/" + std::to_string(prng.Below(options_.keys)));
  command.mutable_upsert_kv()->mutable_seq()->mutable_any();
  command.mutable_upsert_kv()->mutable_value()->set_update(std::to_string(number));
  if (!is_tracked && options_.databend_clients != 0 && prng.Below(kResentOneIn) == 0)
    return databend_.Ask(ToCall(0, command), [](const auto& /*messages*/) {});
  if (is_tracked) copies_.OnSent(number);
  client_.Write(machine, command, [this, is_tracked, number](bool is_acknowledged) {
    if (is_tracked && is_acknowledged) copies_.OnAcknowledged(number);
  });
}

void Disaster::TakeSnapshot(NodeId machine) {
  if (is_over_) return;
  if (machine == cluster_.ids().front()) copies_.Audit();
  world_.After(Millis(world_.draws().Between(kSnapshot, io::ActorOf(machine), 100, 1500)),
               [this, machine] { TakeSnapshot(machine); });
  std::vector<Storage::Volume>& kept = snapshots_[machine];
  kept.push_back(cluster_.storage(machine).TakeVolume());
  if (kept.size() > kSnapshotsMax) kept.erase(kept.begin());
}

void Disaster::RollBack(const NodeSet& machines, const Volumes& before) {
  copies_.Audit();
  for (const NodeId machine : machines) {
    world_.Note("the volume of " + Name(machine) + " returns to a snapshot");
    cluster_.Crash(machine);
    cluster_.PutBack(machine, before.at(machine));
  }
  touched_ = cluster_.ids();
  copies_.OnStrike(true);
}

// Scenario: a successor of `leader` is elected. Then all other nodes are rolled back to before that election, so the
// successor can win the same term again. Only the former leader remembers what was first written in that term.
void Disaster::RepeatTerm(NodeId leader, const Volumes& before, const RunFor& run_for) {
  const Duration election = Millis(options_.election_max_ms);
  cluster_.Crash(leader);
  run_for(election * 2);
  cluster_.Start(leader);
  run_for(election);
  const NodeId successor = truth_.Leader().value_or(leader);
  const NodeSet others = Without(cluster_.ids(), leader);
  cluster_.Crash(leader);
  RollBack(others, before);
  cluster_.Start(successor);
  run_for(election / 2);
  for (const NodeId machine : others) cluster_.Start(machine);
  run_for(election * 3);
}

// Scenario: all other nodes are rolled back, so only the corrupt log of `holder` has the latest writes. Its node then
// sets that log aside.
void Disaster::CorruptLastCopy(NodeId holder, const Volumes& before, const RunFor& run_for) {
  run_for(Millis(options_.election_max_ms));
  if (!cluster_.Running(holder)) return;
  copies_.Audit();
  world_.Note("a file of " + Name(holder) + " is corrupt");
  cluster_.storage(holder).CorruptLog();
  cluster_.Crash(holder);
  touched_ = cluster_.ids();
  copies_.OnStrike(true);
  RollBack(Without(cluster_.ids(), holder), before);
  for (int look = 0; look < 15; ++look) {
    for (const NodeId machine : cluster_.ids()) cluster_.Start(machine);
    run_for(Millis(200));
    copies_.TrackSetAside(holder);
  }
}

bool Disaster::IsServingQuorum(const NodeSet& machines) const {
  const std::optional<NodeId> leader = truth_.Leader();
  if (!leader || !Contains(machines, *leader)) return false;
  const Raft& lead = cluster_.Find(*leader)->raft();
  const auto follows = [&](NodeId machine) {
    const std::optional<LogId> committed = cluster_.storage(machine).DurableLog().committed;
    return cluster_.Ready(machine) && cluster_.Find(machine)->raft().leader() == leader && committed &&
           committed->term == lead.term() && cluster_.Find(machine)->cluster() == lead.cluster();
  };
  return lead.membership().Voters().size() > 2 && std::ranges::all_of(machines, follows);
}

// Scenario: after two more elections, all nodes but `late` are rolled back and resume serving. Then `late` starts with
// a higher term and a newer log than that majority, which must go on serving.
void Disaster::StartMinorityLate(NodeId late, const Volumes& before, const RunFor& run_for) {
  const Duration election = Millis(options_.election_max_ms) * options_.TimingSpread();
  for (int round = 0; round < 2; ++round) {
    const NodeId leader = truth_.Leader().value_or(late);
    cluster_.Crash(leader);
    run_for(election * 2);
    cluster_.Start(leader);
    run_for(election * 2);
  }
  const NodeSet majority = Without(cluster_.ids(), late);
  cluster_.Crash(late);
  RollBack(majority, before);
  for (const NodeId machine : majority) cluster_.Start(machine);
  run_for(election * 4);
  if (!IsServingQuorum(majority)) return;
  probes_.Hit(Probe::k_minority_started_late);
  check_.ExpectMajorityToServe(majority);
  cluster_.Start(late);
  run_for(election * 4);
  check_.ExpectMajorityToServe({});
}

void Disaster::RunRollbackScenario(const RunFor& run_for) {
  const std::uint64_t scenario = world_.draws().Between(kRollbackScenario, 0, 0, 7);
  const std::optional<NodeId> leader = truth_.Leader();
  if (scenario > 3 || !leader || cluster_.ids().size() < 2) return;
  Volumes before;
  for (const NodeId machine : cluster_.ids()) before.emplace(machine, cluster_.storage(machine).TakeVolume());
  if (scenario == 0) RepeatTerm(*leader, before, run_for);
  if (scenario == 1) CorruptLastCopy(Without(cluster_.ids(), *leader).front(), before, run_for);
  if (scenario == 2) {
    // Scenario: the leader is rolled back within its own term, so it lacks entries that it has written in that term.
    run_for(Millis(options_.election_max_ms));
    RollBack({*leader}, before);
  }
  if (scenario == 3) StartMinorityLate(Without(cluster_.ids(), *leader).front(), before, run_for);
  for (const NodeId machine : cluster_.ids()) cluster_.Start(machine);
  run_for(Millis(3 * options_.election_max_ms));
}

void Disaster::Strike(const RunFor& run_for) {
  if (options_.disaster_rollbacks != 0) RunRollbackScenario(run_for);
  probes_.Hit(Probe::k_disaster);
  copies_.Audit();
  bool has_rollback = false;
  const auto has_joined = [this](NodeId id) { return truth_.EverJoined(id); };
  if (touched_.empty() && !std::ranges::all_of(cluster_.ids(), has_joined)) touched_ = cluster_.ids();
  for (const NodeId machine : cluster_.ids()) {
    // Fates: 0 and 1 spare the machine, 2 corrupts it, 3 wipes it, 4 only crashes it, and higher ones roll it back.
    const std::uint64_t fate =
        world_.draws().Between(kFate, io::ActorOf(machine), 0, options_.disaster_rollbacks != 0 ? 11 : 4);
    if (fate < 2) continue;
    if (fate == 2 && cluster_.Running(machine)) {
      world_.Note("a file of " + Name(machine) + " is corrupt");
      cluster_.storage(machine).CorruptLog();
    }
    cluster_.Crash(machine);
    if (fate != 4) touched_ = With(touched_, machine);
    has_rollback |= fate > 4;
    if (fate == 3) {
      world_.Note("the volume of " + Name(machine) + " is lost");
      cluster_.WipeDisk(machine);
    } else if (fate > 4) {
      world_.Note("the volume of " + Name(machine) + " returns to a snapshot");
      const std::vector<Storage::Volume>& kept = snapshots_.at(machine);
      cluster_.PutBack(machine, kept[world_.draws().Between(kFate, io::ActorOf(machine), 0, kept.size() - 1)]);
    }
    world_.After(Millis(world_.draws().Between(kDowntime, io::ActorOf(machine), 100, 2000)),
                 [this, machine] { cluster_.Start(machine); });
  }
  copies_.OnStrike(has_rollback);
}

bool Disaster::HasSparedMajority() const { return 2 * touched_.size() < options_.nodes - options_.learners; }

}  // namespace metasrv::sim
