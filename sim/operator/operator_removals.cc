// The membership changes that the simulated operator requests.
#include <utility>

#include "common/check.h"
#include "sim/operator/operator.h"
#include "sim/operator/votes.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kUsesAdminPort("operator.uses_admin_port");
constexpr NodeId kPhantomNodeId(99);  // a node that never runs

pb::ForwardRequest RemovalOf(NodeId node) {
  pb::ForwardRequest request;
  request.mutable_leave()->set_node_id(node.value());
  return request;
}

}  // namespace

// Delivers `request` as if it had arrived at the raft port. Does nothing if `via` belongs to another cluster.
void Operator::SendMembershipRequest(NodeId via, pb::ForwardRequest request,
                                     std::function<void(const pb::ForwardReply&)> done) {
  CHECK(cluster_.Running(via));
  roster_.Refresh();
  if (triage_->IsForeign(via)) return;
  request.set_hops(1);
  cluster_.machine(via).loop().Post(
      [this, via, request = std::move(request), done = std::move(done)] { cluster_.Forward(via, request, done); });
}

// Starting with a plain `join` asks the cluster to add the node again. So the operator restarts the node's copies that
// are still starting, which removes their `join`.
void Operator::BeginRemoval(NodeId machine) {
  if (!roster_.Left(machine)) roster_.removal(machine) = Removal::kRequested;
  for (const NodeId copy : NodeSet(cluster_.ids())) {
    const bool is_copy = cluster_.NodeOf(copy) == cluster_.NodeOf(machine) && !roster_.IsMember(copy);
    if (is_copy && cluster_.Running(copy) && !cluster_.Ready(copy)) Restart(copy);
  }
}

void Operator::Leave(NodeId machine, NodeId via) {
  // An empty node is not asked, because it may bootstrap and answer for a cluster of its own.
  roster_.Refresh();
  if (triage_->IsForeign(via) || IsEmpty(via)) return;
  world_.Note("the operator asks " + Name(via) + " to remove " + Name(machine));
  Member& member = Of(machine);
  ++member.open_removals;
  const auto on_answer = [this, machine, &member, rejoin_count = member.rejoin_count](const ControlAnswer& answer) {
    if (answer.outcome == ControlAnswer::Outcome::kUnknown) return;
    --member.open_removals;
    if (answer.outcome == ControlAnswer::Outcome::kRefused)
      return OnRemovalRefused(roster_.MemberOf(cluster_.NodeOf(machine)));
    probes_.Hit(Probe::k_node_left);
    // Ignore the reply if the node has rejoined since the request.
    if (member.rejoin_count == rejoin_count) roster_.removal(machine) = Removal::kDone;
  };
  const NodeId node = cluster_.NodeOf(machine);
  if (world_.draws().Chance(kUsesAdminPort, io::ActorOf(machine), 500'000)) {
    cluster_.admin().Get(
        via, "/v1/ctrl/remove_member?id=" + std::to_string(node.value()),
        [on_answer](const AdminReply& reply) { on_answer(ControlAnswerOf(reply.status, reply.body)); });
  } else {
    SendMembershipRequest(via, RemovalOf(node),
                          [on_answer](const pb::ForwardReply& reply) { on_answer(ControlAnswerOf(reply)); });
  }
  BeginRemoval(machine);
}

// The leader removes the node whenever that node stops, so the removal stays open until GrowBy.
void Operator::ShrinkBy(NodeId node) {
  BeginRemoval(node);
  ++Of(node).open_removals;
  cluster_.DeclareSize(node.value());
}

void Operator::GrowBy(NodeId node) {
  roster_.removal(node) = Removal::kDone;
  --Of(node).open_removals;
  cluster_.DeclareSize(node.value() + 1);
  Rejoin(node);
}

void Operator::OnRemovalRefused(NodeId machine) {
  if (Of(machine).open_removals > 0 || roster_.removal(machine) != Removal::kRequested) return;
  roster_.removal(machine) = Removal::kNone;
  // The node may have started without `join` during the removal, and needs a restart to get it back.
  if (cluster_.Running(machine) && !cluster_.Ready(machine))
    world_.After(Duration(), [this, machine] { Restart(machine); });
}

void Operator::OnReportedRemoved(NodeId machine) {
  const bool is_unwanted = !roster_.Leaving(machine) && triage_->IsDispensable(machine);
  if (is_unwanted && options_.bootstrap_if_empty != 0) return SaveAndWipe(machine);
  if (is_unwanted) {
    NameAllInJoin(machine);
    return Restart(machine);
  }
  if (options_.bootstrap_if_empty == 0 || IsRemovalRequestedOrDone(machine)) Of(machine).has_single = false;
  // A deposed leader may have given the rejoining node an outdated fencing token. After a restart the node asks again.
  if (roster_.removal(machine) == Removal::kRejoining && cluster_.Running(machine)) Restart(machine);
}

void Operator::Rejoin(NodeId machine) {
  world_.Note("the operator lets " + Name(machine) + " join again");
  roster_.removal(machine) = Removal::kRejoining;
  ++Of(machine).rejoin_count;
  NameAllInJoin(machine);
  Restart(roster_.MemberOf(cluster_.NodeOf(machine)));
}

void Operator::FinishRejoin(NodeId machine) {
  if (roster_.removal(machine) != Removal::kRejoining || Of(machine).open_removals > 0) return;
  if (!cluster_.Ready(machine) || !IsInAll(cluster_.NodeOf(machine), board_.Memberships())) return;
  probes_.Hit(Probe::k_node_rejoined);
  roster_.removal(machine) = Removal::kNone;
}

void Operator::JoinPhantom(NodeId via) {
  pb::ForwardRequest request;
  request.mutable_join()->set_node_id(kPhantomNodeId.value());
  request.mutable_join()->set_host("nowhere");
  request.mutable_join()->set_port(1);
  SendMembershipRequest(via, std::move(request), [](const pb::ForwardReply&) {});
}

void Operator::RemovePhantom(NodeId via) {
  if (IsInAll(kPhantomNodeId, board_.Memberships()))
    SendMembershipRequest(via, RemovalOf(kPhantomNodeId), [](const pb::ForwardReply&) {});
}

}  // namespace metasrv::sim
