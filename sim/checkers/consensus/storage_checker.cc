// Checks that a node's Raft state agrees with its disk, never goes backwards, and ends with a disk error.
#include <algorithm>
#include <set>

#include "consensus/core.h"
#include "sim/checkers/consensus/consensus_checkers.h"
#include "sim/checkers/invariants/committed_immutable.h"
#include "sim/checkers/invariants/disk_truth.h"
#include "sim/checkers/invariants/durable_end.h"
#include "sim/checkers/invariants/monotonic.h"

namespace metasrv::sim {
namespace {

constexpr Property kErrorsStop = {
    "a disk error stops the node",
    "A node does nothing more once it has heard that a read or a write of its log has failed.",
    "docs/internals/storage.md, K6"};

class StorageChecker final : public ConsensusChecker {
 public:
  using ConsensusChecker::ConsensusChecker;

  void OnRecovered(const Replica& replica) override {
    monotonic_.OnRecovered(replica.machine, replica.disk.issued().hard_state());
  }
  void OnRunning(const Replica& replica) override {
    unchecked_memberships_.insert(replica.machine);
    failed_.erase(replica.machine);
  }
  void OnDiskRemoved(const Replica& replica) override { failed_.erase(replica.machine); }
  void OnLogFailed(const Replica& replica) override { failed_.insert(replica.machine); }
  void OnInstalled(const Replica& replica) override { unchecked_memberships_.insert(replica.machine); }

  void OnLogIssued(const Replica& replica, const io::LogBatch& batch, const LogOutline* before) override {
    if (batch.hard_state) monotonic_.OnHardState(replica.machine, *batch.hard_state);
    if (const auto last = batch.purge_to ? batch.purge_to : batch.reset_to)
      disk_truth_.OnPurge(replica.machine, *last, replica.storage->DurableState());
    if (before != nullptr)
      CheckTruncation(replica.machine, *before, replica.disk.issued(), replicas_.committed(), verdict_);
    if (before != nullptr || std::ranges::count(batch.append, EntryKind::kMembership, &Entry::kind) > 0)
      unchecked_memberships_.insert(replica.machine);
  }

  void OnStep(const ReplicaStep& step) override {
    const RaftCore& core = step.replica.core();
    const Storage& storage = *step.replica.storage;
    monotonic_.OnView(step.view);
    if (failed_.contains(step.view.machine)) return verdict_.Broken(kErrorsStop, Name(step.view.id) + " goes on");
    disk_truth_.OnSpace(step.view, core.space() == SpaceLevel::kCritical, storage.state().staged_rows());
    CheckDurableEnd(step.view, core.durable_end(), storage.DurableLog(), verdict_);
    disk_truth_.OnView(step.view, storage.IssuedLog());
    if (unchecked_memberships_.erase(step.view.machine) == 0 && !step.has_new_membership) return;
    disk_truth_.OnMemberships(step.view, core.membership(), storage.IssuedLog(), storage.IssuedState(),
                              replicas_.history().import_point());
  }

 private:
  Monotonic monotonic_{verdict_};
  DiskTruth disk_truth_{verdict_};
  std::set<NodeId> failed_;  // The machines whose log has reported an error to the present process.
  std::set<NodeId>
      unchecked_memberships_;  // The machines that may have stored another membership since their last step.
};

}  // namespace

std::unique_ptr<ConsensusChecker> MakeStorageChecker(const ConsensusChecker::Context& context) {
  return std::make_unique<StorageChecker>(context);
}

}  // namespace metasrv::sim
