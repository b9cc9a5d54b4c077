#include "sim/disaster/disaster.h"

#include <algorithm>
#include <string>

#include "sim/checkers/invariants/node_view.h"
#include "sim/workload/api_requests.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kClient("disaster.client");
constexpr io::DrawKind kSnapshot("disaster.snapshot");
constexpr io::DrawKind kFate("disaster.fate");
constexpr io::DrawKind kDown("disaster.down");
constexpr io::DrawKind kAim("disaster.aim");
constexpr std::size_t kSnapshotsMax = 4;
constexpr std::uint64_t kFollowedShare = 4;  // one write in so many has a key of its own
constexpr std::uint64_t kResentShare = 4;    // one of the others in so many follows Databend's rules

Duration Millis(std::uint64_t count) { return Duration::Millis(static_cast<std::int64_t>(count)); }

}  // namespace

void Disaster::Start() {
  Ask(0);
  for (const NodeId machine : cluster_.ids()) TakeSnapshot(machine);
}

void Disaster::Stop() {
  is_over_ = true;
  databend_.Stop();
}

// Each write has a value of its own, so that no two histories are equal.
void Disaster::Ask(std::uint64_t number) {
  if (is_over_) return;
  Prng prng(world_.draws().RawAt(kClient, 0, number));
  world_.After(Millis(prng.Between(1, 30)), [this, number] { Ask(number + 1); });
  const NodeId machine = cluster_.ids()[prng.Below(cluster_.ids().size())];
  if (!cluster_.Running(machine)) return;
  // The checker sees every view.
  if (prng.Below(2) == 0 || !cluster_.Ready(machine))
    return client_.Get(machine, "k/0", [](std::optional<bool> /*exists*/) {});
  pb::Command command;
  const bool is_followed = prng.Below(kFollowedShare) == 0;
  command.mutable_upsert_kv()->set_key(is_followed ? WriteCopies::KeyOf(number)
                                                   : "k/" + std::to_string(prng.Below(options_.keys)));
  command.mutable_upsert_kv()->mutable_seq()->mutable_any();
  command.mutable_upsert_kv()->mutable_value()->set_update(std::to_string(number));
  if (!is_followed && options_.databend_clients != 0 && prng.Below(kResentShare) == 0)
    return databend_.Ask(ToCall(0, command), [](const auto& /*messages*/) {});
  client_.Write(machine, command, [this, is_followed, number](bool is_acknowledged) {
    if (is_followed && is_acknowledged) copies_.OnAcknowledged(number);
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

// The successor of `leader` and its voters return to before its election, so it can win the same term again. Only the
// former leader remembers what was written in that term.
void Disaster::RepeatTerm(NodeId leader, const Volumes& before, const RunFor& run_for) {
  const Duration election = Millis(options_.election_max_ms);
  cluster_.Crash(leader);
  run_for(election * 2);
  cluster_.Start(leader);
  run_for(election);
  const NodeId successor = cluster_.Leader().value_or(leader);
  const NodeSet others = Without(cluster_.ids(), leader);
  cluster_.Crash(leader);
  RollBack(others, before);
  cluster_.Start(successor);
  run_for(election / 2);
  for (const NodeId machine : others) cluster_.Start(machine);
  run_for(election * 3);
}

// Only the corrupt log of `holder` keeps the latest writes, and its node sets that log aside.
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
    copies_.FollowSetAside(holder);
  }
}

bool Disaster::Serve(const NodeSet& machines) const {
  const std::optional<NodeId> leader = cluster_.Leader();
  if (!leader || !Contains(machines, *leader)) return false;
  const Raft& lead = cluster_.Find(*leader)->raft();
  const auto follows = [&](NodeId machine) {
    const std::optional<LogId> committed = cluster_.storage(machine).DurableLog().committed;
    return cluster_.Ready(machine) && cluster_.Find(machine)->raft().leader() == leader && committed &&
           committed->term == lead.term() && cluster_.Find(machine)->cluster() == lead.cluster();
  };
  return lead.membership().Voters().size() > 2 && std::ranges::all_of(machines, follows);
}

// Only `late` remembers two more elections, so its term and its log outrank those of the majority that serves.
void Disaster::StartMinorityLate(NodeId late, const Volumes& before, const RunFor& run_for) {
  const Duration election = Millis(options_.election_max_ms) * options_.TimingSpread();
  for (int round = 0; round < 2; ++round) {
    const NodeId leader = cluster_.Leader().value_or(late);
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
  if (!Serve(majority)) return;
  probes_.Hit(Probe::k_minority_started_late);
  check_.ExpectToServeOn(majority);
  cluster_.Start(late);
  run_for(election * 4);
  check_.ExpectToServeOn({});
}

void Disaster::RollBackAimed(const RunFor& run_for) {
  const std::uint64_t aim = world_.draws().Between(kAim, 0, 0, 7);
  const std::optional<NodeId> leader = cluster_.Leader();
  if (aim > 3 || !leader || cluster_.ids().size() < 2) return;
  Volumes before;
  for (const NodeId machine : cluster_.ids()) before.emplace(machine, cluster_.storage(machine).TakeVolume());
  if (aim == 0) RepeatTerm(*leader, before, run_for);
  if (aim == 1) CorruptLastCopy(Without(cluster_.ids(), *leader).front(), before, run_for);
  if (aim == 2) {
    // The leader returns within its term, and lacks entries that it has written in it.
    run_for(Millis(options_.election_max_ms));
    RollBack({*leader}, before);
  }
  if (aim == 3) StartMinorityLate(Without(cluster_.ids(), *leader).front(), before, run_for);
  for (const NodeId machine : cluster_.ids()) cluster_.Start(machine);
  run_for(Millis(3 * options_.election_max_ms));
}

void Disaster::Strike(const RunFor& run_for) {
  if (options_.disaster_rollbacks != 0) RollBackAimed(run_for);
  probes_.Hit(Probe::k_disaster);
  copies_.Audit();
  bool has_rollback = false;
  const auto has_joined = [this](NodeId id) { return cluster_.EverJoined(id); };
  if (touched_.empty() && !std::ranges::all_of(cluster_.ids(), has_joined)) touched_ = cluster_.ids();
  for (const NodeId machine : cluster_.ids()) {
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
    world_.After(Millis(world_.draws().Between(kDown, io::ActorOf(machine), 100, 2000)),
                 [this, machine] { cluster_.Start(machine); });
  }
  copies_.OnStrike(has_rollback);
}

bool Disaster::HasSparedMajority() const { return 2 * touched_.size() < options_.nodes - options_.learners; }

}  // namespace metasrv::sim
