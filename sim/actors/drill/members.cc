// The procedures that change the membership.
#include <algorithm>
#include <memory>

#include "sim/actors/drill/drill.h"
#include "sim/checkers/truth/histories.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kIsReplaced("drill.is_replaced");

}  // namespace

void Drill::RemoveDead() {
  // The removal of a dead learner may have to wait until its join has timed out.
  NodeSet dead = MembershipAt(leader_).Voters();
  std::erase_if(dead, [this](NodeId id) { return cluster_.Running(id) || cluster_.WasCopied(id); });
  const auto node = DrawFrom(dead);
  if (!node) return Skip();
  if (!AwaitFinding(leader_, "no_answer", *node) || !Remove(leader_, *node)) return;
  Get(leader_, "/v1/ctrl/remove_member?id=" + std::to_string(node->value()));  // a repeated removal succeeds
}

// The node returns with its directory, or a new machine at a new address takes its id.
void Drill::RemoveAndJoin() {
  std::vector<NodeId> others = survivors_;
  // A copy may join under the name of a removed node.
  std::erase_if(others, [&](NodeId id) { return id == leader_ || cluster_.WasCopied(cluster_.NodeOf(id)); });
  const auto node = DrawFrom(others);
  if (!node) return Skip();
  // A node whose removal request got no answer may be down and still be a voter. Skip if no quorum would remain.
  if (2 * VotersExcept(leader_, *node).size() <= Without(MembershipAt(leader_).Voters(), *node).size()) return Skip();
  const bool is_removed = Remove(leader_, *node) && AwaitRemovalNoticed(leader_, *node);
  if (is_removed && world_.draws().Between(kIsReplaced, 0, 0, 1) == 0 && tolerance_.Tolerates(Hazard::kLoss, {*node})) {
    probes_.Hit(Probe::k_drill_replace);
    cluster_.Kill(*node);
    cluster_.Move(*node);
    cluster_.WipeDisk(*node);
  }
  operator_.Rejoin(*node);
  AwaitReady({*node}, Name(*node) + " does not join again");
}

// Runs only if the survivor has the whole log, so that the history continues. With a shorter log, forcing a single
// voter would lose writes, as the manual says.
void Drill::ForceSingleVoter() {
  const NodeId survivor = DrawFrom(Voters()).value();
  const auto has_same_log = [&](NodeId id) {
    return cluster_.storage(id).IssuedLog().last() == cluster_.storage(survivor).DurableLog().last();
  };
  if (!std::ranges::all_of(survivors_, has_same_log) || !tolerance_.Tolerates(Hazard::kLoss, {})) return Skip();
  world_.Note("all nodes but " + Name(survivor) + " are lost, and the operator makes it the only voter");
  const NodeSet lost = Without(survivors_, survivor);
  for (const NodeId id : lost) {
    cluster_.Crash(id);
    cluster_.WipeDisk(id);
    operator_.NameAllInJoin(id);
  }
  cluster_.HoldStartsUntil(Instant::Never());
  const std::string target = "/v1/ctrl/force_single_voter?id=" + IdOf(survivor);
  Get(survivor, target, 409);
  const History& history = truth_.histories().main().replicas.history();
  const std::uint64_t used = history.issued_seqs().last;
  if (!PollUntilOk(survivor, target, kRecoveryTimeout)) return;
  const auto is_alone = [&] { return history.Nodes().size() == 1 && truth_.Leader() == survivor; };
  if (!await_(is_alone, kStepTimeout, Name(survivor) + " does not give the others up")) return;
  const auto has_raised = [&] { return history.issued_seqs().floor > used; };
  if (!await_(has_raised, Duration(), Name(survivor) + " issues the seqs of the lost voters again")) return;
  cluster_.HoldStartsUntil(Instant());
  for (const NodeId id : lost) cluster_.Start(id);
  AwaitReady(lost, "the wiped nodes do not join " + Name(survivor));
}

// The archive has a write of the current term that the survivor lacks, so the survivor must refuse to become the only
// voter.
void Drill::ForceLaggingVoter() {
  const std::vector<NodeId> followers = Followers();
  ArchiveCheck& archive = checkers_.archive();
  if (archive.expects_corruption()) return Skip();
  const NodeId survivor = followers.front();
  const NodeSet others = Without(survivors_, survivor);
  const ClusterId cluster = cluster_.Find(leader_)->cluster();
  world_.Note(Name(survivor) + " is cut off and misses a write, and the operator tries to make it the only voter");
  for (const NodeId id : others) cluster_.network().CutBothWays(id, survivor);
  Write(leader_);
  if (!Pause(Millis(options_.archive_upload_ms) * 3)) return;
  const bool lags = archive.WhatIsMissing(cluster).empty() &&
                    cluster_.Find(survivor)->raft().log().end() <= archive.LastWrite(cluster);
  const std::string target = "/v1/ctrl/force_single_voter?id=" + IdOf(survivor);
  const auto is_decided = [](const AdminReply& reply) { return reply.status == 200 || reply.body.contains("archive"); };
  if (lags && Poll(survivor, target, is_decided, kStepTimeout * 2)) Get(survivor, target, 409);
}

// The cluster must refuse joins with the address or the id of a live voter, the removal of the last voter, and too many
// removals at once.
void Drill::SendInvalidRequests() {
  world_.Note("the operator gives " + Name(leader_) + " orders that it must refuse");
  const auto join_of = [](NodeId node, const Endpoint& address) {
    pb::ForwardRequest request;
    request.mutable_join()->set_node_id(node.value());
    request.mutable_join()->set_host(address.host);
    request.mutable_join()->set_port(address.port);
    return request;
  };
  const NodeId voter = DrawFrom(Followers()).value_or(leader_);
  const std::string id = std::to_string(voter.value());
  const bool are_refused =
      AwaitRefusal(leader_, join_of(NodeId(77), cluster_.EndpointOf(voter)), "is already used by node " + id) &&
      AwaitRefusal(leader_, join_of(voter, {"elsewhere", 1}), "node id " + id + " is already a voter at") &&
      AwaitRefusal(leader_, join_of(NodeId(77), {"elsewhere", 0}), "is not usable");
  if (!are_refused || !Get(leader_, "/v1/ctrl/trigger_transfer_leader?to=" + IdOf(leader_))) return;
  if (!Get(voter, "/v1/ctrl/remove_member", 400) || !Get(voter, "/v1/ctrl/remove_member?id=" + IdOf(leader_), 409))
    return;
  pb::ForwardRequest leave;
  leave.set_hops(1);
  leave.mutable_leave()->set_node_id(voter == leader_ ? leader_.value() : 77);
  if (voter == leader_) {
    AwaitRefusal(leader_, leave, "via itself");
  } else {
    OverfillQueue(voter, leave, options_.ToNodeOptions(voter).pending_changes_max);
  }
}

// Sends `limit` + 1 requests in one turn of the loop, and expects exactly one refusal. Within that turn a follower can
// answer only the requests that it refuses.
bool Drill::OverfillQueue(NodeId machine, const pb::ForwardRequest& request, std::uint64_t limit) {
  const auto answered = std::make_shared<std::uint64_t>(0);
  const auto refused = std::make_shared<std::optional<std::uint64_t>>();
  cluster_.machine(machine).loop().Post([&cluster = cluster_, machine, request, limit, answered, refused] {
    for (std::uint64_t count = 0; count <= limit; ++count) {
      cluster.Forward(machine, request, [answered](const pb::ForwardReply& /*reply*/) { ++*answered; });
    }
    *refused = *answered;
  });
  return await_([&] { return *answered > limit; }, kStepTimeout, Name(machine) + " does not answer all requests") &&
         Expect(*refused == 1,
                Name(machine) + " refuses " + std::to_string(refused->value()) + " of " + std::to_string(limit + 1));
}

bool Drill::AwaitRefusal(NodeId leader, const pb::ForwardRequest& request, const std::string& reason) {
  const auto reply = std::make_shared<std::optional<pb::ForwardReply>>();
  cluster_.machine(leader).loop().Post([&cluster = cluster_, leader, request, reply] {
    cluster.Forward(leader, request, [reply](const pb::ForwardReply& answer) { *reply = answer; });
  });
  if (!await_([&] { return reply->has_value(); }, kStepTimeout, "no answer to " + request.ShortDebugString()))
    return false;
  const bool is_refused = (*reply)->error() == pb::FORWARD_REFUSED && (*reply)->detail().contains(reason);
  return Expect(is_refused, request.ShortDebugString() + " gets " + (*reply)->ShortDebugString());
}

bool Drill::Remove(NodeId leader, NodeId node) {
  const NodeId via = DrawFrom(VotersExcept(leader, node)).value_or(leader);
  operator_.Leave(node, via);
  const auto is_gone = [&] {
    return roster_.Left(node) && cluster_.Running(leader) && !MembershipAt(leader).Contains(node) &&
           !truth_.histories().main().replicas.history().Nodes().contains(node);
  };
  return await_(is_gone, kStepTimeout, Name(node) + " is not removed");
}

bool Drill::AwaitRemovalNoticed(NodeId leader, NodeId node) {
  const auto is_over = [&] {
    if (!cluster_.Running(leader) || !cluster_.Running(node)) return false;
    // The leader sends no snapshot to a removed node, so a node that lacks purged entries never learns of its removal.
    if (cluster_.Find(node)->raft().log().end() < cluster_.Find(leader)->raft().log().begin()) return true;
    return !MembershipAt(node).Contains(node) && cluster_.Find(node)->status().watches.open == 0;
  };
  return await_(is_over, kStepTimeout, Name(node) + " does not learn of its removal and end its watches");
}

}  // namespace metasrv::sim
