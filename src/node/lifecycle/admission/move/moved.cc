// The start of a directory at a new address (docs/decisions/0035). Either a quorum without this node exchanges the old
// directory id for the new one, or a quorum of moved voters forks: it continues the log as a new cluster.
#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "common/check.h"
#include "consensus/quorum.h"
#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {
namespace {

// Returns whether `a` is preferred to `b` as the creator of a fork. The more up-to-date log wins (thesis §3.6.1), then
// the lower node id.
bool Outranks(const Profile& a, const Profile& b) { return std::tie(a.last, b.node) > std::tie(b.last, a.node); }

// Returns whether the directory of `profile` was a voter in this log's membership before it moved.
bool WasVoter(const Profile& profile, const Raft& raft) {
  return raft.membership().IsVoter(profile.node) && raft.CountsDisk(profile.node, profile.former);
}

bool IsQuorum(const std::vector<Profile>& voters, const Raft& raft) {
  return HasQuorum(raft.membership(),
                   [&](NodeId id) { return std::ranges::find(voters, id, &Profile::node) != voters.end(); });
}

// Returns whether the fork's leader can repair this log like any follower's. That requires that the fork keeps every
// committed entry of this log, and that no entry id stands for two different entries. Either can fail only if the
// parent cluster kept running after the fork's directories were copied.
bool CanRepair(const ProbeResponse& fork, const Raft& raft) {
  const LogId& first = fork.profile.fork->entry;
  return raft.log().last_term() < first.term && raft.commit_end() <= first.index && fork.holds_end == raft.commit_end();
}

ForkPlan PlanFork(ClusterId cluster, ClusterId parent, std::vector<Profile> members, const View& view) {
  ForkPlan plan{{.cluster = cluster, .parent = parent, .highest_term = {}, .voters = {}, .former = {}, .commands = {}},
                std::move(members)};
  for (const Profile& member : plan.members) {
    plan.input.highest_term = std::max(plan.input.highest_term, member.term);
    plan.input.voters.push_back({member.node, member.directory});
  }
  // The fork drops the old addresses from its node table, or it would claim the original processes there as its
  // members.
  std::map<NodeId, Endpoint> known = view.addresses;
  known.insert(view.being_added.begin(), view.being_added.end());
  for (const auto& [node, address] : known) {
    const auto member = std::ranges::find(plan.members, node, &Profile::node);
    if (member == plan.members.end() || member->address != address) plan.input.former.push_back({node, address});
  }
  // A node that an earlier fork left behind may still be about to join, so its former address is kept.
  if (const std::optional<Fork>& earlier = view.raft.membership().identity.fork) {
    const auto is_missing = [&](const FormerAddress& former) { return !known.contains(former.node); };
    std::ranges::copy_if(earlier->former, std::back_inserter(plan.input.former), is_missing);
  }
  return plan;
}

}  // namespace

void Lifecycle::Advance(Moved& moved, const View& view) {
  CHECK(directory_.record.former != Incarnation());
  if (!HasMoved(view)) return Enter(Joining{});
  moved.collects_pledges = false;
  wait_ = {Wait::Reason::kSeekingQuorum, moved.from};
  if (moved.from != setup_.address && !prober_.WasTried(moved.from)) return;
  WatchMembers(moved, view);
  const std::optional<Wait> fork = FindFork(view.raft);
  if (fork && fork->reason == Wait::Reason::kLeftBehind) return FollowFork(fork->peer, directory_.id);
  if (FollowPledgedFork(view.raft)) return;
  // The grace period protects an original that is only restarting. It is skipped if the original cannot return because
  // its address leads here, and if there are no other members.
  const bool has_waited =
      now_ >= moved.since + setup_.grace || OwnsFormerAddress() || view.raft.membership().nodes.size() == 1;
  // An older version does not report whether it has a leader, so it is sent a join request in any case.
  if (has_waited && !JoinTargets(view).empty()) {
    moved.accepts_messages = true;
    AskToJoin(view);
  }
  if (fork || std::ranges::any_of(ProbeResults(view.raft), &ProbeResult::is_own_cluster) || !view.upstream.empty())
    ExtendDeadline();
  if (now_ >= deadline_) return Fail({ExitReason::kTimeout, moved.from});
  if ((moved.has_leader || fork) && has_waited && IsNeededByPair(view.raft)) {
    wait_.reason = Wait::Reason::kNoQuorum;
  } else if (moved.has_leader) {
    wait_ = {Wait::Reason::kExchange, moved.from, calls_.join_error};
  } else if (fork) {
    wait_ = *fork;
  } else if (has_waited) {
    PursueFork(moved, view);
  }
  if (!has_waited || is_storing_ || out_.fork || fork || wait_.reason == Wait::Reason::kExchange) return;
  // An obstacle replaces the wait, and so prevents `confirm-move`. A foreign cluster may be a copy or a neighbour, so
  // it prevents the confirmation only if this directory has left it to follow a fork.
  const bool may_confirm =
      wait_.is_confirmable() && std::ranges::none_of(ProbeResults(view.raft), &ProbeResult::is_former_cluster);
  const std::optional<Wait> obstacle = FindObstacle(view.raft);
  if (obstacle && (obstacle->reason == Wait::Reason::kNotCounted || !may_confirm)) wait_ = *obstacle;
}

// Updates `moved` from the probe results. The node starts to accept Raft messages if the cluster may need its vote to
// elect a leader: when the cluster has already recorded the new directory id, or when the old address leads here.
void Lifecycle::WatchMembers(Moved& moved, const View& view) const {
  bool has_leader = false;
  for (const ProbeResult& probe : ProbeResults(view.raft)) {
    if (!probe.is_own_cluster) continue;
    // An imported directory never asks a leader that may belong to another cluster, so it must not wait for such a
    // leader.
    has_leader |= probe.profile().has_leader && !probe.endangers_import;
    moved.accepts_messages |= probe.answer.recorded == directory_.id;
  }
  moved.accepts_messages |= OwnsFormerAddress();
  if (moved.has_leader != has_leader) moved.since = now_;
  moved.has_leader = has_leader;
}

// In a cluster of two voters the other voter may lead, but it has no quorum to exchange this directory's id. So only
// the operator can end the wait.
bool Lifecycle::IsNeededByPair(const Raft& raft) const {
  const NodeSet voters = raft.membership().Voters();
  const auto is_partner = [&](const ProbeResult& probe) {
    const Profile& peer = probe.profile();
    return peer.status == MemberStatus::kMember && probe.is_own_cluster && voters == With({setup_.node}, peer.node);
  };
  return voters.size() == 2 && !OwnsFormerAddress() && std::ranges::any_of(ProbeResults(raft), is_partner);
}

// --- forking

std::vector<ProbeResult> Lifecycle::MovedPeers(const Raft& raft) const {
  std::vector<ProbeResult> peers;
  for (const ProbeResult& probe : ProbeResults(raft)) {
    const Profile& profile = probe.profile();
    const bool is_moved = profile.status == MemberStatus::kMoved && profile.node != setup_.node;
    if (is_moved && probe.is_own_cluster) peers.push_back(probe);
  }
  return peers;
}

// Forks if a quorum of moved voters has pledged to this directory, or else pledges to a voter with a better log. If no
// fork has seemed possible for a grace period, the node waits for the operator's `confirm-move`.
void Lifecycle::PursueFork(Moved& moved, const View& view) {
  const Raft& raft = view.raft;
  const Profile self = ProfileOf(view);
  const std::vector<ProbeResult> peers = MovedPeers(raft);
  const bool may_fork = self.pledge == Incarnation() && WasVoter(self, raft) && cluster(raft) == raft.cluster();
  if ((may_fork && raft.CanLead() && ForkWithPledges(peers, self, view)) || Pledge(peers, self)) return;
  std::vector<Profile> all = {self};
  std::vector<Profile> outranked = {self};
  for (const ProbeResult& peer : peers) {
    if (!WasVoter(peer.profile(), raft)) continue;
    all.push_back(peer.profile());
    if (Outranks(self, peer.profile())) outranked.push_back(peer.profile());
  }
  moved.collects_pledges = may_fork && raft.CanLead() && IsQuorum(outranked, raft);
  const auto holds_pledge = [&](const ProbeResult& peer) { return peer.profile().former == self.pledge; };
  const auto has_former_id = [&](const ProbeResult& peer) { return peer.profile().directory == self.pledge; };
  const bool has_pledged = self.pledge != Incarnation() && std::ranges::none_of(ProbeResults(raft), has_former_id);
  if (!may_fork || !IsQuorum(all, raft)) moved.no_quorum_at = now_;
  // The directory with the best log starts to collect pledges after its own grace period, unless it is unable to lead.
  const auto collects_pledges = [](const ProbeResult& peer) { return peer.profile().collects_pledges; };
  const bool is_due = moved.collects_pledges || std::ranges::any_of(peers, collects_pledges) ||
                      now_ < moved.no_quorum_at + setup_.grace * 2;
  if (has_pledged ? std::ranges::any_of(peers, holds_pledge) : moved.no_quorum_at < now_ && is_due)
    moved.fork_possible_at = now_;
  // A newer log may have this directory as a voter while its own log still shows a learner.
  const auto records_it = [&](const ProbeResult& peer) { return peer.answer.recorded == self.former; };
  const bool may_be_voter =
      raft.membership().IsVoter(setup_.node) || std::ranges::any_of(ProbeResults(raft), records_it);
  // The grace period applies here too, because a peer briefly stops reporting as moved while it stores a pledge or a
  // fork.
  if (now_ >= moved.fork_possible_at + setup_.grace && may_be_voter) {
    wait_.reason = has_pledged ? Wait::Reason::kPledgeHolderSilent : Wait::Reason::kNoQuorum;
  }
}

// Pledges to the best peer that collects pledges, and returns whether it has. A directory that has pledged never forks.
// So a pledge is released once its holder has pledged too, and at most one directory ever counts it.
bool Lifecycle::Pledge(const std::vector<ProbeResult>& peers, const Profile& self) {
  const auto has_released = [&](const ProbeResult& peer) {
    return peer.profile().former == self.pledge && peer.profile().pledge != Incarnation();
  };
  if (self.pledge != Incarnation() && std::ranges::none_of(peers, has_released)) return false;
  const ProbeResult* best = nullptr;
  for (const ProbeResult& peer : peers) {
    if (peer.profile().collects_pledges && Outranks(peer.profile(), best ? best->profile() : self)) best = &peer;
  }
  if (best == nullptr || best->profile().former == self.pledge) return false;
  Directory next = directory_;
  next.record.pledge = best->profile().former;
  AddNote({Note::Kind::kPledged, best->address});
  Store(std::move(next));
  return true;
}

// Creates the fork if a quorum of the former voters has pledged to this directory, and returns whether it has.
bool Lifecycle::ForkWithPledges(const std::vector<ProbeResult>& peers, const Profile& self, const View& view) {
  CHECK(directory_.record.pledge == Incarnation());
  std::vector<Profile> members = {self};
  for (const ProbeResult& peer : peers) {
    const Profile& voter = peer.profile();
    const bool is_new = std::ranges::find(members, voter.node, &Profile::node) == members.end();
    if (is_new && voter.pledge == self.former && WasVoter(voter, view.raft) && voter.last <= self.last) {
      members.push_back(voter);
    }
  }
  if (!IsQuorum(members, view.raft)) return false;
  for (const Profile& member : members) out_.addresses.emplace_back(member.node, member.address);
  out_.fork = PlanFork(ClusterId(random_.Next() | 1), cluster(view.raft), std::move(members), view);
  Enter(Forking{});
  return true;
}

// Other directories choose a fork irrevocably, so they must not learn of it until its first entry is durable.
void Lifecycle::Advance(Forking&, const View& view) {
  const MembershipIdentity& identity = view.raft.membership().identity;
  // Raft ignores the fork when the disk has just become full or stalled.
  if (identity.Recorded(setup_.node) != directory_.id) return Enter(Idle{});
  CHECK(identity.fork.has_value());
  if (view.raft.durable_end() <= identity.fork->entry.index) return;
  AddNote({Note::Kind::kForked});
  Enter(Idle{});
}

// --- following a fork

// Handles a directory that has moved again since it pledged, so that the fork has recorded an id that the directory no
// longer has. The directory becomes a moved voter of the fork, with the recorded id as its former id. Returns whether
// that has happened.
bool Lifecycle::FollowPledgedFork(const Raft& raft) {
  if (directory_.record.pledge == Incarnation()) return false;
  for (const ProbeResult& fork : ProbeResults(raft, true)) {
    const Incarnation recorded = fork.answer.recorded;
    if (!fork.is_fork || recorded == Incarnation() || recorded == directory_.id || !CanRepair(fork.answer, raft))
      continue;
    AddNote({Note::Kind::kFollows, fork.address});
    Store({directory_.id, {.home = setup_.address, .former = recorded, .follows = fork.profile().cluster}});
    return true;
  }
  return false;
}

// Looks for a fork that expects this node. The result is kLeftBehind if the directory can join the fork, and
// kDivergedFromFork if it cannot.
std::optional<Wait> Lifecycle::FindFork(const Raft& raft) const {
  std::optional<Wait> found;
  for (const ProbeResult& fork : ProbeResults(raft, true)) {
    const bool is_voter = fork.answer.recorded == directory_.id;
    if (!fork.is_fork || (!is_voter && !fork.answer.left_behind)) continue;
    const bool fits = CanRepair(fork.answer, raft);
    if (fits && is_voter) return Wait{Wait::Reason::kLeftBehind, fork.address};
    // The operator is shown the fork's own address rather than a stale name that leads there.
    const bool is_better = fits && (fork.address == fork.profile().address || !found || !found->is_confirmable());
    if (is_better || !found) found = {fits ? Wait::Reason::kLeftBehind : Wait::Reason::kDivergedFromFork, fork.address};
  }
  return found;
}

// Binds the directory to the fork at `peer`, under the directory id `id`. Requires: the parent cluster does not record
// `id`.
void Lifecycle::FollowFork(const Endpoint& peer, Incarnation id) {
  const ClusterId fork = prober_.Find(peer)->last_answer->profile.cluster;
  CHECK(fork != ClusterId());
  AddNote({Note::Kind::kFollows, peer});
  // Earlier rejections are forgotten, because the fork refused this directory while it belonged to the parent cluster.
  if (std::holds_alternative<Joining>(state_) || std::holds_alternative<Moved>(state_)) Enter(Joining{});
  Store({id, {.home = setup_.address, .follows = fork}});
}

// Gives the directory its former id back. This needs `confirm-move`, because only the operator can know that the
// process with that id is gone.
void Lifecycle::TakeFormerId() {
  CHECK(std::holds_alternative<Moved>(state_));
  Directory next = directory_;
  next.id = next.record.former;
  next.record.pledge = {};
  Store(std::move(next));
  Enter(Idle{});
}

}  // namespace metasrv::lifecycle
