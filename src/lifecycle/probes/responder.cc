#include "lifecycle/probes/responder.h"

#include <algorithm>

#include "common/check.h"
#include "consensus/quorum.h"

namespace metasrv::lifecycle {
namespace {

// Returns whether the node at `address` belongs to the parent cluster that this fork has left behind.
bool IsOfParent(const Raft& raft, const FormerAddress& address) {
  return std::ranges::find(FormerAddresses(raft), address) != FormerAddresses(raft).end();
}

// Returns whether `log` contains the entry `committed`. A purged entry is assumed to match: it was committed, and
// reaches the asker in a snapshot.
bool Continues(const Log& log, const std::optional<LogId>& committed) {
  return !committed || log.IdAt(committed->index) == committed || committed->index.Next() < log.begin();
}

// Returns whether this node's cluster can refill an emptied directory of `node`. That normally needs a leader with a
// quorum without `node`. In a cluster of two voters this node is in every quorum, so it can record a new directory
// without a leader (decision 0013).
bool CanRefill(const Facts& facts, NodeId node) {
  const Raft& raft = facts.raft;
  const NodeId self = facts.setup.node;
  const Membership& membership = raft.membership();
  if (node == self || !raft.CanLead()) return false;
  const auto has_self = [self](const NodeSet& voters) { return Contains(voters, self); };
  if (membership.Voters() == With({self}, node)) return std::ranges::all_of(membership.configs, has_self);
  if (!raft.leads()) return false;
  const NodeSet others = Without(With(raft.status().reachable, self), node);
  return HasQuorum(membership, [&others](NodeId voter) { return Contains(others, voter); });
}

// Returns further addresses for the asker to probe. Moved nodes may know only one common address, and find each other
// through the process there.
std::vector<Endpoint> PeersFor(const Profile& asker, const Facts& facts) {
  std::vector<Endpoint> peers;
  for (const ProbeResult& probe : facts.Peers()) {
    const Profile& other = probe.profile();
    const bool is_related = other.cluster == asker.cluster || probe.is_own_cluster || probe.is_fork;
    if (is_related && other.instance_id != asker.instance_id && probe.address != facts.setup.address)
      peers.push_back(probe.address);
  }
  for (const std::optional<NodeId> node : {std::optional(asker.node), facts.raft.leader()}) {
    if (node && facts.view.addresses.contains(*node)) peers.push_back(facts.view.addresses.at(*node));
  }
  return peers;
}

}  // namespace

Profile ProfileOf(const Facts& facts, const OwnStatus& own) {
  const Raft& raft = facts.raft;
  const Setup& setup = facts.setup;
  Profile profile{.node = setup.node,
                  .directory = facts.directory.id,
                  .instance_id = setup.instance_id,
                  .cluster = facts.cluster().value_or(ClusterId()),
                  .status = own.status,
                  .address = setup.address,
                  .client_address = setup.client_address,
                  .cluster_name = setup.cluster_name,
                  .term = raft.term(),
                  .last = raft.log().last(),
                  .committed = raft.log().IdBefore(raft.commit_end()),
                  .may_bootstrap = setup.mode == StartMode::kIfAllAreEmpty || setup.mode == StartMode::kSingle,
                  .has_corrupt_copy = setup.repair.keeps_data};
  const std::optional<Fork>& fork = raft.membership().identity.fork;
  if (fork && profile.status != MemberStatus::kOutside && !facts.AwaitsFork())
    profile.fork = Fork{fork->parent, fork->entry};
  if (profile.status == MemberStatus::kMember) {
    profile.leads = raft.leads();
    profile.has_leader = HasLeader(raft);
  } else if (profile.status == MemberStatus::kMoved) {
    profile.former = facts.directory.record.former;
    profile.pledge = facts.directory.record.pledge;
    profile.collects_pledges = own.collects_pledges;
    CHECK(!profile.collects_pledges || profile.pledge == Incarnation());
  }
  return profile;
}

ProbeResponse AnswerProbe(const Profile& asker, const Facts& facts, const OwnStatus& own) {
  const Raft& raft = facts.raft;
  const View& view = facts.view;
  const bool is_member = own.status == MemberStatus::kMember;
  ProbeResponse answer{.profile = ProfileOf(facts, own), .peers = PeersFor(asker, facts)};
  // A moved directory of a fork answers too, because it may be the only one that can tell a voter what became of its
  // pledge.
  if (!is_member && !answer.profile.fork) return answer;
  answer.recorded = raft.membership().identity.Recorded(asker.node);
  if (Continues(raft.log(), asker.committed)) answer.holds_end = EndOf(asker.committed);
  if (!is_member) return answer;
  answer.can_refill = CanRefill(facts, asker.node);
  answer.oldest_import = view.oldest_import;
  // The node table keeps a node until its removal is applied.
  const bool is_recorded = Lists(view.recorded, asker.node, asker.address) && view.addresses.contains(asker.node);
  const bool is_listed = is_recorded || Lists(view.addresses, asker.node, asker.address);
  answer.claims = is_listed && asker.node != facts.setup.node && !IsOfParent(raft, {asker.node, asker.address});
  answer.has_no_vote = !raft.membership().IsVoter(asker.node);
  // The leader validates a join against the address in the node table, not the one from which it receives the node's
  // messages.
  const auto& addresses = view.recorded.contains(asker.node) ? view.recorded : view.addresses;
  if (!answer.has_no_vote && addresses.contains(asker.node)) answer.voter_address = addresses.at(asker.node);
  const auto is_asker = [&](const FormerAddress& former) { return former.node == asker.node; };
  answer.left_behind = std::ranges::any_of(FormerAddresses(raft), is_asker) && answer.has_no_vote;
  answer.has_purged_end = asker.committed && asker.committed->index.Next() < raft.log().begin();
  return answer;
}

}  // namespace metasrv::lifecycle
