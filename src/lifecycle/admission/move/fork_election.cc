#include "lifecycle/admission/move/fork_election.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "consensus/quorum.h"
#include "lifecycle/probes/responder.h"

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

bool MayFork(const Facts& facts, const Profile& self) {
  return self.pledge == Incarnation() && WasVoter(self, facts.raft) && !facts.AwaitsFork();
}

std::vector<ProbeResult> MovedPeers(const Facts& facts) {
  std::vector<ProbeResult> peers;
  for (const ProbeResult& probe : facts.Peers()) {
    const Profile& profile = probe.profile();
    const bool is_moved = profile.status == MemberStatus::kMoved && profile.node != facts.setup.node;
    if (is_moved && probe.is_own_cluster) peers.push_back(probe);
  }
  return peers;
}

// Returns this directory, and the former voters that have pledged to it.
std::vector<Profile> CountPledges(const Profile& self, const std::vector<ProbeResult>& peers, const Raft& raft) {
  std::vector<Profile> voters = {self};
  for (const ProbeResult& peer : peers) {
    const Profile& voter = peer.profile();
    const bool is_new = std::ranges::find(voters, voter.node, &Profile::node) == voters.end();
    if (is_new && voter.pledge == self.former && WasVoter(voter, raft) && voter.last <= self.last)
      voters.push_back(voter);
  }
  return voters;
}

// Returns the pledge to the best candidate, unless this directory is bound by an earlier one.
std::optional<ForkElection::Pledge> ChooseCandidate(const Profile& self, const std::vector<ProbeResult>& peers) {
  const auto has_released = [&](const ProbeResult& peer) {
    return peer.profile().former == self.pledge && peer.profile().pledge != Incarnation();
  };
  if (self.pledge != Incarnation() && std::ranges::none_of(peers, has_released)) return std::nullopt;
  const ProbeResult* best = nullptr;
  for (const ProbeResult& peer : peers) {
    if (peer.profile().collects_pledges && Outranks(peer.profile(), best ? best->profile() : self)) best = &peer;
  }
  if (best == nullptr || best->profile().former == self.pledge) return std::nullopt;
  return ForkElection::Pledge{best->profile().former, best->address};
}

}  // namespace

ForkElection::Result ForkElection::Step(const Facts& facts) {
  const Profile self = ProfileOf(facts, {.status = MemberStatus::kMoved});
  const std::vector<ProbeResult> peers = MovedPeers(facts);
  if (MayFork(facts, self) && facts.raft.CanLead()) {
    std::vector<Profile> voters = CountPledges(self, peers, facts.raft);
    if (IsQuorum(voters, facts.raft)) return Won{std::move(voters)};
  }
  if (const std::optional<Pledge> pledge = ChooseCandidate(self, peers)) return *pledge;
  return Campaign(facts, self, peers);
}

// If no fork has seemed possible for a grace period, the node waits for the operator's `confirm-move`.
ForkElection::Open ForkElection::Campaign(const Facts& facts, const Profile& self,
                                          const std::vector<ProbeResult>& peers) {
  const Raft& raft = facts.raft;
  const bool may_fork = MayFork(facts, self);
  std::vector<Profile> all = {self};
  std::vector<Profile> outranked = {self};
  for (const ProbeResult& peer : peers) {
    if (!WasVoter(peer.profile(), raft)) continue;
    all.push_back(peer.profile());
    if (Outranks(self, peer.profile())) outranked.push_back(peer.profile());
  }
  is_candidate_ = may_fork && raft.CanLead() && IsQuorum(outranked, raft);
  const auto holds_pledge = [&](const ProbeResult& peer) { return peer.profile().former == self.pledge; };
  const auto has_former_id = [&](const ProbeResult& peer) { return peer.profile().directory == self.pledge; };
  const bool has_pledged = self.pledge != Incarnation() && std::ranges::none_of(facts.Peers(), has_former_id);
  if (!may_fork || !IsQuorum(all, raft)) no_quorum_at_ = facts.now;
  // The directory with the best log becomes a candidate after its own grace period, unless it is unable to lead.
  const auto is_candidate = [](const ProbeResult& peer) { return peer.profile().collects_pledges; };
  const bool is_due =
      is_candidate_ || std::ranges::any_of(peers, is_candidate) || facts.now < no_quorum_at_ + facts.setup.grace * 2;
  if (has_pledged ? std::ranges::any_of(peers, holds_pledge) : no_quorum_at_ < facts.now && is_due)
    possible_at_ = facts.now;
  // A newer log may have this directory as a voter while its own log still shows a learner.
  const auto records_it = [&](const ProbeResult& peer) { return peer.answer.recorded == self.former; };
  const bool may_be_voter = raft.membership().IsVoter(self.node) || std::ranges::any_of(facts.Peers(), records_it);
  // The grace period applies here too, because a peer briefly stops reporting as moved while it stores a pledge or a
  // fork.
  if (facts.now < possible_at_ + facts.setup.grace || !may_be_voter) return {};
  return {has_pledged ? Wait::Reason::kPledgeHolderSilent : Wait::Reason::kNoQuorum};
}

ForkPlan PlanFork(const Facts& facts, ClusterId cluster, std::vector<Profile> voters) {
  const View& view = facts.view;
  ForkPlan plan{{.cluster = cluster,
                 .parent = facts.cluster().value(),
                 .highest_term = {},
                 .voters = {},
                 .former = {},
                 .commands = {}},
                std::move(voters)};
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
  const auto is_missing = [&](const FormerAddress& former) { return !known.contains(former.node); };
  std::ranges::copy_if(FormerAddresses(facts.raft), std::back_inserter(plan.input.former), is_missing);
  return plan;
}

}  // namespace metasrv::lifecycle
