#include "lifecycle/admission/move/moved.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/check.h"
#include "lifecycle/probes/evidence.h"

namespace metasrv::lifecycle {
namespace {

// Handles a directory that has moved again since it pledged, so that the fork has recorded an id that the directory no
// longer has. The directory becomes a moved voter of the fork, with the recorded id as its former id. Returns whether
// that has happened.
bool FollowPledgedFork(const Facts& facts, Output& out) {
  const Directory& directory = facts.directory;
  if (directory.record.pledge == Incarnation()) return false;
  for (const ProbeResult& fork : facts.Peers(true)) {
    const Incarnation recorded = fork.answer.recorded;
    if (!fork.is_fork || recorded == Incarnation() || recorded == directory.id || !CanRepair(fork.answer, facts.raft))
      continue;
    out.notes.push_back({Note::Kind::kFollows, fork.address});
    out.store = {directory.id, {.home = facts.setup.address, .former = recorded, .follows = fork.profile().cluster}};
    return true;
  }
  return false;
}

// An obstacle replaces the wait, and so prevents `confirm-move`. A foreign cluster may be a copy or a neighbour, so it
// prevents the confirmation only if this directory has left it to follow a fork.
Wait PreferObstacle(const Facts& facts, const Wait& wait) {
  const bool may_confirm =
      wait.is_confirmable() && std::ranges::none_of(facts.Peers(), &ProbeResult::is_former_cluster);
  const std::optional<Wait> obstacle = FindObstacle(facts);
  return obstacle && (obstacle->reason == Wait::Reason::kNotCounted || !may_confirm) ? *obstacle : wait;
}

}  // namespace

Next Moved::Step(const Facts& facts, Effects& effects) {
  Output& out = effects.out;
  CHECK(facts.directory.record.former != Incarnation());
  if (!facts.HasMoved()) return ToJoining();
  election_.Suspend();
  Wait wait{Wait::Reason::kSeekingQuorum, from_};
  if (from_ != facts.setup.address && !facts.prober.WasTried(from_)) return wait;
  WatchMembers(facts);
  const std::optional<Wait> fork = FindFork(facts);
  if (fork && fork->reason == Wait::Reason::kLeftBehind) {
    FollowFork(facts, fork->peer, facts.directory.id, out);
    return ToJoining();
  }
  if (FollowPledgedFork(facts, out)) return Wait();
  // The grace period protects an original that is only restarting. It is skipped if the original cannot return because
  // its address leads here, and if there are no other members.
  const bool has_waited =
      facts.now >= since_ + facts.setup.grace || IsAtFormerAddress(facts) || facts.raft.membership().nodes.size() == 1;
  if (has_waited && !JoinTargets(facts).empty()) {
    accepts_messages_ = true;
    effects.joins.Ask(facts, {.is_at_former_address = IsAtFormerAddress(facts)}, out);
  }
  if (fork || std::ranges::any_of(facts.Peers(), &ProbeResult::is_own_cluster) || !facts.view.upstream.empty())
    deadline_.Extend(facts);
  if (deadline_.HasPassed(facts)) return Failure{ExitReason::kTimeout, from_};
  if ((has_leader_ || fork) && has_waited && IsNeededByPair(facts)) {
    wait.reason = Wait::Reason::kNoQuorum;
    return fork ? wait : PreferObstacle(facts, wait);
  }
  if (has_leader_) return Wait{Wait::Reason::kExchange, from_, effects.joins.last_error()};
  if (fork) return *fork;
  if (!has_waited) return wait;
  wait.reason = PursueFork(facts, effects);
  return out.store || out.fork ? wait : PreferObstacle(facts, wait);
}

Next Moved::OnJoinEnded(const Facts& facts, const JoinEnded& ended) const {
  if (ended.result == JoinEnded::Result::kCopy && !IsAtFormerAddress(facts)) return Failure{ExitReason::kCopy, from_};
  return Wait();
}

Next Moved::TakeFormerId(const Facts& facts, Output& out) {
  Directory& next = out.store.emplace(facts.directory);
  next.id = next.record.former;
  next.record.pledge = {};
  return ToUndecided();
}

bool Moved::IsAtFormerAddress(const Facts& facts) const {
  const PeerProber::Peer* peer = facts.prober.Find(from_);
  return from_ == facts.setup.address ||
         (peer != nullptr && peer->answer && peer->answer->profile.instance_id == facts.setup.instance_id);
}

// The node starts to accept Raft messages if the cluster may need its vote to elect a leader: when the cluster has
// already recorded the new directory id, or when the old address leads here.
void Moved::WatchMembers(const Facts& facts) {
  bool has_leader = false;
  for (const ProbeResult& probe : facts.Peers()) {
    if (!probe.is_own_cluster) continue;
    has_leader |= probe.profile().has_leader;
    accepts_messages_ |= probe.answer.recorded == facts.directory.id;
  }
  accepts_messages_ |= IsAtFormerAddress(facts);
  if (std::exchange(has_leader_, has_leader) != has_leader) since_ = facts.now;
}

// In a cluster of two voters the other voter may lead, but it has no quorum to exchange this directory's id. So only
// the operator can end the wait.
bool Moved::IsNeededByPair(const Facts& facts) const {
  const NodeSet voters = facts.raft.membership().Voters();
  const auto is_partner = [&](const ProbeResult& probe) {
    const Profile& peer = probe.profile();
    return peer.status == MemberStatus::kMember && probe.is_own_cluster &&
           voters == With({facts.setup.node}, peer.node);
  };
  return voters.size() == 2 && !IsAtFormerAddress(facts) && std::ranges::any_of(facts.Peers(), is_partner);
}

Wait::Reason Moved::PursueFork(const Facts& facts, Effects& effects) {
  Output& out = effects.out;
  ForkElection::Result result = election_.Step(facts);
  if (const auto* open = std::get_if<ForkElection::Open>(&result)) return open->reason;
  if (const auto* pledge = std::get_if<ForkElection::Pledge>(&result)) {
    out.notes.push_back({Note::Kind::kPledged, pledge->address});
    out.store.emplace(facts.directory).record.pledge = pledge->candidate;
  } else {
    std::vector<Profile>& voters = std::get<ForkElection::Won>(result).voters;
    for (const Profile& voter : voters) out.addresses.emplace_back(voter.node, voter.address);
    out.fork = PlanFork(facts, ClusterId(effects.random.Next() | 1), std::move(voters));
  }
  return Wait::Reason::kSeekingQuorum;
}

// Other directories choose a fork irrevocably, so they must not learn of it until its first entry is durable.
Next Forking::Step(const Facts& facts, Effects& effects) {
  const MembershipIdentity& identity = facts.raft.membership().identity;
  // Raft ignores the fork when the disk has just become full or stalled.
  if (identity.Recorded(facts.setup.node) != facts.directory.id) return ToUndecided();
  CHECK(identity.fork.has_value());
  if (facts.raft.durable_end() <= identity.fork->entry.index) return Wait();
  effects.out.notes.push_back({Note::Kind::kForked});
  return ToUndecided();
}

}  // namespace metasrv::lifecycle
