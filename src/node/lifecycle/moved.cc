// A directory at a new address: the exchange by a quorum without it, or the fork of a quorum of moved voters
// (docs/decisions/0035).
#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "common/check.h"
#include "consensus/quorum.h"
#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {
namespace {

// The more up-to-date log wins (thesis §3.6.1), then the lower node id.
bool Outranks(const Profile& a, const Profile& b) { return std::tie(a.last, b.node) > std::tie(b.last, a.node); }

// The directory was a voter of this log's membership before it moved.
bool WasVoter(const Profile& profile, const Raft& raft) {
  return raft.membership().IsVoter(profile.node) && raft.CountsDisk(profile.node, profile.former);
}

bool IsQuorum(const std::vector<Profile>& voters, const Raft& raft) {
  return HasQuorum(raft.membership(),
                   [&](NodeId id) { return std::ranges::find(voters, id, &Profile::node) != voters.end(); });
}

// A fork's leader can repair this log like any follower's if it keeps every committed entry, and if no entry id stands
// for two contents. The parent can break either only by living on after the fork's directories were copied.
bool CanRepair(const Answer& fork, const Raft& raft) {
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
  // A record that the fork kept would claim the original of that node.
  std::map<NodeId, Endpoint> known = view.addresses;
  known.insert(view.being_added.begin(), view.being_added.end());
  for (const auto& [node, address] : known) {
    const auto member = std::ranges::find(plan.members, node, &Profile::node);
    if (member == plan.members.end() || member->address != address) plan.input.former.push_back({node, address});
  }
  // A node that an earlier fork left behind may be on its way to join.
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
  moved.gathers = false;
  wait_ = {Wait::Reason::kGathering, moved.from};
  if (moved.from != setup_.address && !survey_.WasTried(moved.from)) return;
  WatchMembers(moved, view);
  const std::optional<Wait> fork = FindFork(view.raft);
  if (fork && fork->reason == Wait::Reason::kLeftBehind) return Follow(fork->peer, directory_.id);
  if (RedeemPledge(view.raft)) return;
  // The grace period is for an original that is just restarting, and needs its address and the other members for that.
  const bool has_waited =
      now_ >= moved.since + setup_.grace || OwnsFormerAddress() || view.raft.membership().nodes.size() == 1;
  // An older version does not tell whether it has a leader, so it is asked in any case.
  if (has_waited && !JoinTargets(view).empty()) {
    moved.listens = true;
    AskToJoin(view);
  }
  if (fork || std::ranges::any_of(Sightings(view.raft), &Sighting::is_ours) || !view.upstream.empty()) ExtendDeadline();
  if (now_ >= deadline_) return Fail({ExitReason::kTimeout, moved.from});
  if ((moved.has_leader || fork) && has_waited && IsNeededByPair(view.raft)) {
    wait_.reason = Wait::Reason::kNoQuorum;
  } else if (moved.has_leader) {
    wait_ = {Wait::Reason::kExchange, moved.from, calls_.join_error};
  } else if (fork) {
    wait_ = *fork;
  } else if (has_waited) {
    Gather(moved, view);
  }
  if (!has_waited || is_storing_ || out_.fork || fork || wait_.reason == Wait::Reason::kExchange) return;
  // Another cluster may be a copy, so it keeps the operator from confirming only the move of a fork's follower.
  const bool may_confirm = wait_.is_confirmable() && directory_.record.follows == ClusterId();
  const std::optional<Wait> obstacle = FindObstacle(view.raft);
  if (obstacle && (obstacle->reason == Wait::Reason::kNotCounted || !may_confirm)) wait_ = *obstacle;
}

// The cluster may need this directory's vote before it has a leader: when it has recorded the new id already, or when
// the old address leads here.
void Lifecycle::WatchMembers(Moved& moved, const View& view) const {
  bool has_leader = false;
  for (const Sighting& sighting : Sightings(view.raft)) {
    if (!sighting.is_ours) continue;
    // An import never asks a leader that may be of another cluster, so it must not wait for one.
    has_leader |= sighting.profile().has_leader && !sighting.endangers_import;
    moved.listens |= sighting.answer.recorded == directory_.id;
  }
  moved.listens |= OwnsFormerAddress();
  if (std::exchange(moved.has_leader, has_leader) != has_leader) moved.since = now_;
}

// The other voter of a pair may lead, but it cannot exchange this directory. So only the operator can end the wait.
bool Lifecycle::IsNeededByPair(const Raft& raft) const {
  const NodeSet voters = raft.membership().Voters();
  const auto is_partner = [&](const Sighting& sighting) {
    const Profile& peer = sighting.profile();
    return peer.standing == Standing::kMember && sighting.is_ours && voters == With({setup_.node}, peer.node);
  };
  return voters.size() == 2 && !OwnsFormerAddress() && std::ranges::any_of(Sightings(raft), is_partner);
}

// --- forking

std::vector<Sighting> Lifecycle::MovedPeers(const Raft& raft) const {
  std::vector<Sighting> peers;
  for (const Sighting& sighting : Sightings(raft)) {
    const Profile& profile = sighting.profile();
    const bool is_moved = profile.standing == Standing::kMoved && profile.node != setup_.node;
    if (is_moved && sighting.is_ours) peers.push_back(sighting);
  }
  return peers;
}

void Lifecycle::Gather(Moved& moved, const View& view) {
  const Raft& raft = view.raft;
  const Profile self = ProfileOf(view);
  const std::vector<Sighting> peers = MovedPeers(raft);
  const bool may_fork = self.pledge == Incarnation() && WasVoter(self, raft) && cluster(raft) == raft.cluster();
  if ((may_fork && raft.CanLead() && ForkWithPledges(peers, self, view)) || Pledge(peers, self)) return;
  std::vector<Profile> all = {self};
  std::vector<Profile> outranked = {self};
  for (const Sighting& peer : peers) {
    if (!WasVoter(peer.profile(), raft)) continue;
    all.push_back(peer.profile());
    if (Outranks(self, peer.profile())) outranked.push_back(peer.profile());
  }
  moved.gathers = may_fork && raft.CanLead() && IsQuorum(outranked, raft);
  const auto holds_pledge = [&](const Sighting& peer) { return peer.profile().former == self.pledge; };
  const auto has_former_id = [&](const Sighting& peer) { return peer.profile().directory == self.pledge; };
  const bool has_pledged = self.pledge != Incarnation() && std::ranges::none_of(Sightings(raft), has_former_id);
  if (!may_fork || !IsQuorum(all, raft)) moved.lacking_at = now_;
  // The directory with the best log gathers after its own grace period, unless it is unable to lead.
  const auto gathers = [](const Sighting& peer) { return peer.profile().gathers; };
  const bool is_due =
      moved.gathers || std::ranges::any_of(peers, gathers) || now_ < moved.lacking_at + setup_.grace * 2;
  if (has_pledged ? std::ranges::any_of(peers, holds_pledge) : moved.lacking_at < now_ && is_due) moved.hope_at = now_;
  // A newer log may have this directory as a voter while its own log still shows a learner.
  const auto records_it = [&](const Sighting& peer) { return peer.answer.recorded == self.former; };
  const bool may_be_voter = raft.membership().IsVoter(setup_.node) || std::ranges::any_of(Sightings(raft), records_it);
  // A peer that stores a pledge or a fork is missing for a moment.
  if (now_ >= moved.hope_at + setup_.grace && may_be_voter) {
    wait_.reason = has_pledged ? Wait::Reason::kPledgeIsOpen : Wait::Reason::kNoQuorum;
  }
}

// A directory that has pledged never forks. So a pledge is free again once its holder has pledged too, and at most one
// directory ever counts it.
bool Lifecycle::Pledge(const std::vector<Sighting>& peers, const Profile& self) {
  const auto has_released = [&](const Sighting& peer) {
    return peer.profile().former == self.pledge && peer.profile().pledge != Incarnation();
  };
  if (self.pledge != Incarnation() && std::ranges::none_of(peers, has_released)) return false;
  const Sighting* best = nullptr;
  for (const Sighting& peer : peers) {
    if (peer.profile().gathers && Outranks(peer.profile(), best ? best->profile() : self)) best = &peer;
  }
  if (best == nullptr || best->profile().former == self.pledge) return false;
  Directory next = directory_;
  next.record.pledge = best->profile().former;
  Tell({Note::Kind::kPledged, best->address});
  Store(std::move(next));
  return true;
}

bool Lifecycle::ForkWithPledges(const std::vector<Sighting>& peers, const Profile& self, const View& view) {
  CHECK(directory_.record.pledge == Incarnation());
  std::vector<Profile> members = {self};
  for (const Sighting& peer : peers) {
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

// Other directories choose the fork for good, so they must not hear of it while a crash could undo it.
void Lifecycle::Advance(Forking&, const View& view) {
  const MembershipIdentity& identity = view.raft.membership().identity;
  // Raft ignores the fork when the disk has just become full or stalled.
  if (identity.Recorded(setup_.node) != directory_.id) return Enter(Idle{});
  CHECK(identity.fork.has_value());
  if (view.raft.durable_end() <= identity.fork->entry.index) return;
  Tell({Note::Kind::kForked});
  Enter(Idle{});
}

// --- following a fork

// The directory has moved again since it pledged, so the fork has recorded an id that it has given up. It is a moved
// voter of the fork then, with that id as its former one.
bool Lifecycle::RedeemPledge(const Raft& raft) {
  if (directory_.record.pledge == Incarnation()) return false;
  for (const Sighting& fork : Sightings(raft, true)) {
    const Incarnation recorded = fork.answer.recorded;
    if (!fork.is_fork || recorded == Incarnation() || recorded == directory_.id || !CanRepair(fork.answer, raft))
      continue;
    Tell({Note::Kind::kFollows, fork.address});
    Store({directory_.id, {.home = setup_.address, .former = recorded, .follows = fork.profile().cluster}});
    return true;
  }
  return false;
}

// The fork that expects this node, if any: kLeftBehind when the directory can join it.
std::optional<Wait> Lifecycle::FindFork(const Raft& raft) const {
  std::optional<Wait> found;
  for (const Sighting& fork : Sightings(raft, true)) {
    const bool is_voter = fork.answer.recorded == directory_.id;
    if (!fork.is_fork || (!is_voter && !fork.answer.left_behind)) continue;
    const bool fits = CanRepair(fork.answer, raft);
    if (fits && is_voter) return Wait{Wait::Reason::kLeftBehind, fork.address};
    // The operator is told the fork's own address rather than a stale name that leads there.
    const bool is_better = fits && (fork.address == fork.profile().address || !found || !found->is_confirmable());
    if (is_better || !found) found = {fits ? Wait::Reason::kLeftBehind : Wait::Reason::kDivergedFromFork, fork.address};
  }
  return found;
}

// Requires: the parent does not record `id`.
void Lifecycle::Follow(const Endpoint& peer, Incarnation id) {
  const ClusterId fork = survey_.Find(peer)->last_answer->profile.cluster;
  CHECK(fork != ClusterId());
  Tell({Note::Kind::kFollows, peer});
  // The fork has refused this directory as long as it belonged to the parent.
  if (std::holds_alternative<Joining>(state_) || std::holds_alternative<Moved>(state_)) Enter(Joining{});
  Store({id, {.home = setup_.address, .follows = fork}});
}

// Only the operator can know that the process with that id is gone.
void Lifecycle::TakeFormerId() {
  CHECK(std::holds_alternative<Moved>(state_));
  Directory next = directory_;
  next.id = next.record.former;
  next.record.pledge = {};
  Store(std::move(next));
  Enter(Idle{});
}

}  // namespace metasrv::lifecycle
