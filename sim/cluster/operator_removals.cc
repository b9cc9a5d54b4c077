// The operator's changes of the membership.
#include <utility>

#include "common/check.h"
#include "sim/checkers/histories.h"
#include "sim/cluster/operator.h"

namespace metasrv::sim {
namespace {

constexpr NodeId kPhantom(99);

pb::ForwardRequest RemovalOf(NodeId node) {
  pb::ForwardRequest request;
  request.mutable_leave()->set_node_id(node.value());
  return request;
}

}  // namespace

// As over the raft port. The operator gives no order to a machine of another cluster.
void Operator::Ask(NodeId via, pb::ForwardRequest request, std::function<void(const pb::ForwardReply&)> done) {
  CHECK(cluster_.Running(via));
  if (!cluster_.histories().InMain(via)) return;
  request.set_hops(1);
  cluster_.machine(via).loop().Post([this, via, request = std::move(request), done = std::move(done)] {
    cluster_.Find(via)->Forward(request, done);
  });
}

void Operator::Leave(NodeId machine, NodeId via) {
  // An empty node may bootstrap, and answer for its own cluster.
  if (!cluster_.histories().InMain(via) || cluster_.DirectoryOf(via).health == Health::kEmpty) return;
  Member& member = Of(machine);
  if (member.removal != Removal::kDone) member.removal = Removal::kRequested;
  ++member.open_removals;
  const auto on_reply = [this, &member, rejoin_count = member.rejoin_count](const pb::ForwardReply& reply) {
    if (reply.error() != pb::FORWARD_OK && reply.error() != pb::FORWARD_REFUSED) return;
    --member.open_removals;
    if (reply.error() == pb::FORWARD_REFUSED) return OnRemovalRefused(member);
    probes_.Hit(Probe::k_node_left);
    // The node may have come back before this answer did.
    if (member.rejoin_count == rejoin_count) member.removal = Removal::kDone;
  };
  Ask(via, RemovalOf(cluster_.NodeOf(machine)), on_reply);
}

// The leader removes the node whenever it stops, so this removal stays open.
void Operator::ShrinkBy(NodeId node) {
  Member& member = members_.at(node);
  if (member.removal != Removal::kDone) member.removal = Removal::kRequested;
  ++member.open_removals;
  cluster_.DeclareSize(node.value());
}

void Operator::GrowBy(NodeId node) {
  Member& member = members_.at(node);
  member.removal = Removal::kDone;
  --member.open_removals;
  cluster_.DeclareSize(node.value() + 1);
  Rejoin(member.machine);
}

void Operator::OnRemovalRefused(Member& member) {
  if (member.open_removals > 0 || member.removal != Removal::kRequested) return;
  member.removal = Removal::kNone;
  if (!cluster_.Running(member.machine) || cluster_.Ready(member.machine)) return;
  // It may have started without `join`.
  world_.After(Duration(), [this, machine = member.machine] {
    cluster_.Kill(machine);
    cluster_.Start(machine);
  });
}

void Operator::Rejoin(NodeId machine) {
  CHECK(Left(machine));
  Member& member = Of(machine);
  member.removal = Removal::kRejoining;
  NameAllInJoin(machine);
  ++member.rejoin_count;
  cluster_.Kill(member.machine);
  cluster_.Start(member.machine);
}

void Operator::FinishRejoin(Member& member) {
  if (member.removal != Removal::kRejoining || member.open_removals > 0) return;
  if (!cluster_.Ready(member.machine) || !IsListed(cluster_.NodeOf(member.machine))) return;
  probes_.Hit(Probe::k_node_rejoined);
  member.removal = Removal::kNone;
}

void Operator::JoinPhantom(NodeId via) {
  pb::ForwardRequest request;
  request.mutable_join()->set_node_id(kPhantom.value());
  request.mutable_join()->set_host("nowhere");
  request.mutable_join()->set_port(1);
  Ask(via, std::move(request), [](const pb::ForwardReply&) {});
}

void Operator::RemovePhantom(NodeId via) {
  if (IsListed(kPhantom)) Ask(via, RemovalOf(kPhantom), [](const pb::ForwardReply&) {});
}

}  // namespace metasrv::sim
