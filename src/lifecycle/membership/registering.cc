#include "lifecycle/membership/registering.h"

#include <algorithm>

#include "lifecycle/membership/choose_cluster.h"
#include "lifecycle/membership/left_behind.h"
#include "lifecycle/probes/evidence.h"

namespace metasrv::lifecycle {
namespace {

// Returns a node of a foreign cluster whose leader sends its log to this node. That leader may have stopped since its
// last message, so a probe must also find its cluster.
std::optional<Endpoint> FindForeignLeader(const Facts& facts) {
  if (!facts.view.hears_foreign_leader || !facts.is_grace_expired) return std::nullopt;
  for (const ProbeResult& peer : facts.Peers()) {
    if (peer.claims() && !peer.is_own_cluster) return peer.address;
  }
  return std::nullopt;
}

Wait AwaitLeader(const Facts& facts, Effects& effects) {
  // A learner can be admitted before it has received any entry.
  const bool is_unreached = facts.is_grace_expired && !facts.raft.log().last();
  if (is_unreached && ChooseCluster(facts, effects.out)) return {};
  // The node asks to join because the cluster may have removed it while it was down, or because it has just chosen a
  // fork.
  if (facts.is_grace_expired || facts.AwaitsFork()) effects.joins.Ask(facts, {}, effects.out);
  if (!facts.is_grace_expired) return {};
  if (const auto foreign_leader = FindForeignLeader(facts)) return {Wait::Reason::kForeignLeader, *foreign_leader};
  const bool is_lost = is_unreached && JoinTargets(facts).empty();
  Wait wait = FindObstacle(facts).value_or(Wait{is_lost ? Wait::Reason::kNoLeader : Wait::Reason::kNone});
  if (facts.view.other_history && !wait.needs_operator()) return {Wait::Reason::kDiverged, *facts.view.other_history};
  return wait;
}

}  // namespace

Next Registering::Step(const Facts& facts, Effects& effects) {
  const Raft& raft = facts.raft;
  // The quorum may need the receiver of a snapshot. A growing log is no progress, because each attempt appends to it.
  deadline_.ExtendOnProgress(facts, facts.view.snapshot_progress);
  if (!facts.view.upstream.empty()) deadline_.Extend(facts);  // the operator may take a day to migrate all members
  if (const std::optional<Wait> fork = FindLeftBehind(facts, effects.joins)) {
    deadline_.Extend(facts);
    return *fork;
  }
  const bool is_refused = raft.disk_refused() && facts.IsMember();
  if (facts.IsUnrecordedImport() && (is_refused || FindSurvivor(facts))) return ToImported{facts.now};
  if (deadline_.HasPassed(facts)) return GiveUp(facts);
  if (!HasLeader(raft)) return AwaitLeader(facts, effects);
  // A directory that has moved has had two ids, and the leader may have recorded the other one.
  if (is_refused && facts.directory.record.former == Incarnation()) return Failure{ExitReason::kDirectoryRefused};
  if (raft.disk_refused()) return ToJoining();
  if (facts.setup.HasCorruptState()) {
    // The node completes its start only after the repair, when it has restarted on the fetched state.
    deadline_.Extend(facts);
  } else if (effects.registration == Registration::kNone && facts.now >= retry_at_) {
    effects.out.notes.push_back({Note::Kind::kRegisters});
    effects.out.registration = effects.registration = must_write_ ? Registration::kWrite : Registration::kRead;
  }
  return Wait();
}

Failure Registering::GiveUp(const Facts& facts) const {
  if (const auto foreign_leader = FindForeignLeader(facts)) return {ExitReason::kForeignCluster, *foreign_leader};
  if (error_ && facts.raft.leader()) return {ExitReason::kTimeout, {}, {*error_}};
  return {ExitReason::kTimeout, {}, {}, HasLeader(facts.raft) ? Wait() : FindObstacle(facts).value_or(Wait())};
}

// Registration usually begins with a read, so that a node whose record in the node table is current writes nothing.
Next Registering::OnEnded(const Facts& facts, Registration call, const RegistrationEnded& ended, Effects& effects) {
  const bool is_read = call == Registration::kRead;
  // The next leader may have replaced the entry that admitted this node.
  const bool read_succeeded = is_read && !ended.error;
  const bool write_failed = !is_read && ended.error;
  if ((read_succeeded || write_failed) && HasLeader(facts.raft) && !facts.IsMember()) return ToJoining();
  if (is_read && (ended.error || !facts.view.is_registered)) {
    effects.out.registration = effects.registration = Registration::kWrite;
  } else if (ended.error) {
    effects.out.notes.push_back({Note::Kind::kRetriesRegistration, {}, *ended.error, pause_});
    error_ = ended.error;
    retry_at_ = facts.now + pause_;
    pause_ = std::min(pause_ * 2, kBackoffMax);
  } else if (facts.raft.disk_refused()) {
    retry_at_ = facts.now + kBackoffMin;
  } else {
    effects.out.has_started = true;
    return ToServing();
  }
  return Wait();
}

}  // namespace metasrv::lifecycle
