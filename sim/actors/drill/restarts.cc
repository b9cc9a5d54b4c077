// The procedures that restart nodes: with another configuration, at other addresses, or on an empty volume.
#include <algorithm>
#include <memory>

#include "sim/actors/drill/drill.h"
#include "sim/checkers/truth/histories.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kStopMoment("drill.stop_moment");

}  // namespace

void Drill::StopLeader() {
  world_.Note("the operator restarts " + Name(leader_));
  const auto had_successor = std::make_shared<bool>(false);
  cluster_.StopGracefully(leader_, [&cluster = cluster_, &truth = truth_, leader = leader_, had_successor] {
    *had_successor = truth.Leader().has_value();
    cluster.Start(leader);
  });
  await_([&] { return *had_successor; }, kStepTimeout, Name(leader_) + " does not hand over before it stops");
}

// Writes go on until the last client port closes, and the uploads are so slow that one is usually running then.
void Drill::StopAll() {
  const auto has_backup = [this] { return cluster_.ArchiveStatusOf(leader_).restorable.has_value(); };
  if (!await_(has_backup, kRecoveryTimeout, "the archive has no first backup")) return;
  const archive::HistoryId history = cluster_.ArchiveStatusOf(leader_).history.value();
  if (!Pause(Millis(world_.draws().Between(kStopMoment, 0, 0, options_.archive_upload_ms)))) return;
  world_.Note("the operator stops all nodes");
  for (const NodeId machine : survivors_) {
    cluster_.SlowUploads(machine, Millis(options_.archive_upload_ms / 4));
    cluster_.StopGracefully(machine, [] {});
  }
  RequestOutcome write = BeginWrite(leader_);
  const auto is_down = [&] {
    if (write->has_value() && cluster_.Running(leader_)) write = BeginWrite(leader_);
    return std::ranges::none_of(survivors_, [this](NodeId machine) { return cluster_.StepOf(machine).has_value(); });
  };
  if (!await_(is_down, kRecoveryTimeout, "the nodes do not stop")) return;
  LogIndex acknowledged_end;
  for (const auto& [operation, entry] : checkers_.ledger().entries)
    acknowledged_end = std::max(acknowledged_end, entry.index.Next());
  const LogIndex archived_end = checkers_.archive().ArchivedEnd(history);
  for (const NodeId machine : survivors_) cluster_.Start(machine);
  Expect(archived_end >= acknowledged_end, "the stopped cluster has acknowledged " +
                                               std::to_string(acknowledged_end.value()) +
                                               " entries, and the archive has " + std::to_string(archived_end.value()));
}

bool Drill::Restart(NodeId machine) {
  cluster_.StopGracefully(machine, [&cluster = cluster_, machine] { cluster.Start(machine); });
  return AwaitReady({machine}, Name(machine) + " does not restart") && PollUntilOk(machine, "/v1/ready", kStepTimeout);
}

bool Drill::RollingRestart(const std::function<void(NodeId machine)>& reconfigure) {
  return std::ranges::all_of(survivors_, [&](NodeId id) {
    reconfigure(id);
    return Restart(id);
  });
}

// If the raft port has no secret yet, introduces one in two rolling restarts. Otherwise does a single rolling restart,
// as for an upgrade.
void Drill::ChangeConfiguration() {
  world_.Note("the operator restarts one node after the other");
  if (options_.peer_streams == 0 || options_.peer_secret != 0) {
    RollingRestart([](NodeId) {});
    return;
  }
  probes_.Hit(Probe::k_drill_close);
  for (const Secrecy secrecy : {Secrecy::kSendsSecret, Secrecy::kDemandsSecret}) {
    if (!RollingRestart([&](NodeId id) { cluster_.SetSecrecy(id, secrecy); })) return;
  }
}

void Drill::PromoteLearner() {
  const NodeId learner = cluster_.nodes().back();
  if (!cluster_.LearnsOnly(learner)) return Skip();
  world_.Note("the operator restarts " + Name(learner) + " without `learner`");
  cluster_.RemoveLearnerKey(learner);
  Restart(learner);
}

// The moved directories must find each other, and continue without a confirmation.
void Drill::MoveAll() {
  world_.Note("the operator moves all nodes");
  operator_.SetAbsent(true);
  for (const NodeId id : survivors_) {
    cluster_.Kill(id);
    cluster_.Move(id);
  }
  for (const NodeId id : survivors_) cluster_.Start(id);
  const auto asks = [this](NodeId id) {
    return cluster_.Running(id) && cluster_.Find(id)->status().wait.is_confirmable();
  };
  AwaitReady(survivors_, "the moved nodes do not continue by themselves, or ask for a confirmation",
             [&] { return std::ranges::any_of(survivors_, asks); });
}

// Volumes are attached to the wrong machines, so each address passes to another process.
void Drill::SwapAddresses() {
  NodeSet moved = survivors_;
  if (const NodeId spared = DrawFrom(moved).value(); moved.size() > 2) std::erase(moved, spared);
  if (moved.size() > 3) moved.resize(2);
  if (!tolerance_.Tolerates(Hazard::kMove, moved)) return Skip();
  world_.Note("the operator mixes up the volumes of " + std::to_string(moved.size()) + " nodes");
  for (const NodeId id : moved) cluster_.Kill(id);
  cluster_.RotateAddresses(moved);
  for (const NodeId id : moved) cluster_.Start(id);
  AwaitReady(survivors_, "nodes that have swapped their addresses do not return");
}

// The first node restarts with an empty directory and `single`. With `bootstrap_if_empty` instead, it is also cut off
// for a while.
void Drill::Wipe() {
  const NodeId node = cluster_.nodes().front();
  if (!tolerance_.Tolerates(Hazard::kLoss, {node})) return Skip();
  world_.Note(Name(node) + " restarts with an empty directory");
  cluster_.Kill(node);
  cluster_.WipeDisk(node);
  cluster_.Start(node);
  if (options_.bootstrap_if_empty != 0) {
    // The node must not treat unreachable peers as empty, and bootstrap a second cluster.
    const NodeSet others = Without(survivors_, node);
    for (const NodeId id : others) cluster_.network().CutBothWays(node, id);
    if (!Pause(kStepTimeout * 2)) return;
    for (const NodeId id : others) cluster_.network().CutBothWays(node, id, false);
  }
  AwaitReady({node}, Name(node) + " does not join its cluster");
}

}  // namespace metasrv::sim
