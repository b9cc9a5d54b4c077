#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/actors/disaster.h"
#include "sim/actors/drill/drill.h"
#include "sim/actors/faults/framework/nemesis.h"
#include "sim/actors/liveness.h"
#include "sim/actors/workload/api_watchers.h"
#include "sim/actors/workload/backups.h"
#include "sim/actors/workload/databend/query_nodes.h"
#include "sim/actors/workload/workload.h"
#include "sim/checkers/checkers.h"
#include "sim/checkers/disaster/disaster_check.h"
#include "sim/checkers/disaster/write_copies.h"
#include "sim/checkers/progress.h"
#include "sim/cluster/cluster.h"
#include "sim/cluster/restore.h"
#include "sim/operator/disaster_triage.h"
#include "sim/operator/operator.h"
#include "sim/runs/run.h"

namespace metasrv::sim {

// The first node id of a restored cluster that does not reuse the ids of the original.
inline constexpr std::uint64_t kFirstNewNodeId = 11;

// What is carried over from a backed-up cluster to the run that restores it.
struct Backup {
  std::vector<std::string> lines;
  std::uint64_t operations = 0;  // how many operations the clients of the original have begun
  IssuedSeqs seqs = {};          // of the original, until its end
};

// What is carried over from a cluster that has lost all volumes to the run that restores it from the archive.
struct LostCluster {
  io::SimBucket::Objects bucket;
  std::optional<std::map<std::string, meta::SeqV>> records;  // as of the archive's end; nullopt if it has no write
  Instant end;
  std::uint64_t operations = 0;
  // The bucket before the last upload. Set only if that state has a write too.
  std::optional<io::SimBucket::Objects> earlier_bucket = {};
};

// Runs one simulated cluster through its phases: bootstrap, faults, recovery and the final checks. At most one
// Experiment exists at a time, and run.cc calls exactly one of its public Run functions.
class Experiment {
 public:
  // If `backup` is not null, the cluster is restored from it.
  Experiment(const RunOptions& options, const RunExtras& extras, const Backup* backup = nullptr);
  ~Experiment();
  Experiment(const Experiment&) = delete;
  Experiment& operator=(const Experiment&) = delete;

  // Runs all phases. `later_bucket` is what RunUntilRollback has returned for the same arguments. With it, all volumes
  // are rolled back to snapshots during the faults, while the bucket keeps that later content.
  RunResult RunPhases(const io::SimBucket::Objects* later_bucket = nullptr);
  // Runs under faults, takes a backup, and continues for `restore_lag_ms`. Returns nullopt if no node gave a backup, or
  // the run is over.
  std::optional<Backup> RunUntilBackup();
  // Runs beyond the moment of the volume snapshots, and returns the bucket's content at the end.
  io::SimBucket::Objects RunUntilRollback();

  // Runs until the moment at which all volumes are lost.
  LostCluster RunUntilLoss();
  // Starts the same nodes with empty disks and the archive of `lost`, and runs all phases.
  RunResult RunAfterLoss(const LostCluster& lost);

  // Injects faults beyond the fault model. The cluster must give no wrong answer, and its advice must lead to a cluster
  // that serves.
  RunResult RunDisasters();

  // A healthy cluster goes through ordinary events, one at a time. Databend must notice none of them.
  RunResult RunOrdinaryEvents();

  // Returns the result so far. Goals of phases that have not run do not count as failures.
  RunResult Result();

 private:
  // Draws a running machine whose state is not corrupt.
  std::optional<NodeId> DrawExportable(int attempt);
  // Returns nullopt if the call fails, or the node has left the main history meanwhile.
  std::optional<std::vector<std::string>> TakeBackup(NodeId from);
  void CountRestored();
  io::World& ConfiguredWorld();

  [[nodiscard]] bool IsOver() const { return verdict_.failed() || stopped_; }
  // Runs events until `end`, or until `enough` returns true after an event.
  template <class Enough>
  void RunUntil(Instant end, Enough enough);
  void RunFor(Duration span);
  // Runs until `is_done` holds or `timeout` has passed. Evaluates `is_done` at most every 10 ms.
  void Await(const std::function<bool()>& is_done, Duration timeout);
  // Runs until `goal` is reached, and fails the run if progress stalls first. Returns false if the run is over.
  bool RunUntilGoal(const Goal& goal);
  // Returns a hash that changes when the slowest survivor applies an entry, a machine receives part of a snapshot, or a
  // link drains the queue that a fault has left.
  [[nodiscard]] std::uint64_t ProgressFingerprint();
  void AwaitReady(const NodeSet& machines);
  void AwaitWatchFeeds();
  void AwaitService();
  // Runs for a second. Describes the activity that shows that the cluster has not settled, or returns an empty string.
  [[nodiscard]] std::string FindUnsettledActivity();

  // The phases of a run.
  void FormCluster();
  void BeginFaults();
  void RollBack(const io::SimBucket::Objects& later_bucket);
  void EndWorkload();
  void Recover();
  // Runs without client requests. The cluster must settle, and every earlier request must have been answered.
  void RunQuietPhase();
  // Performs the operator's procedures. After each one the cluster must serve again.
  void RunDrill();
  // Checks that all findings disappear once every node has recovered.
  void CheckFindings();
  [[nodiscard]] Drill MakeDrill();
  void ReportToOrdinaryCheck();
  void LoadArchiveOf(const LostCluster& lost);
  void PruneIncomplete(const LostCluster& lost);
  // Checks that with a healthy bucket the archive reaches the end of the history, and that any point can be restored.
  void CheckArchive();
  void CheckArchiveRepairs();
  // Waits until the leader reports the last write as restorable, and that is true.
  void AwaitRestorable();
  void AwaitEarlyDeletionFindings();
  void AwaitExpiry();
  void DeliverLateWrite();
  // Waits until there is a leader for which `complaint` returns an empty string.
  void AwaitArchive(const Property& property, const std::function<std::string(NodeId leader)>& complaint);

  const RunOptions options_;
  const RunExtras extras_;
  Verdict verdict_;
  Probes probes_;
  io::World world_;
  const std::optional<Restored> restored_;
  const std::unique_ptr<OrdinaryCheck> ordinary_check_;  // null unless the run has only ordinary events
  Cluster cluster_;
  // These outlive the checkers, which remove all observers from the cluster.
  std::optional<WriteCopies> write_copies_;
  std::optional<DisasterTriage> triage_;
  std::optional<DisasterCheck> disaster_check_;
  Checkers checkers_;
  GroundTruth& truth_ = checkers_.truth();
  Histories& histories_ = checkers_.histories();
  Replicas& replicas_ = histories_.main().replicas;
  Oracle& oracle_ = histories_.main().oracle;
  Roster roster_;
  Operator operator_;
  Tolerance tolerance_;
  Workload workload_;
  ApiWatchers api_watchers_;
  const std::vector<std::unique_ptr<QueryNode>> query_nodes_;
  BackupClient backups_;
  std::optional<Disaster> disaster_;
  Nemesis nemesis_;
  Liveness liveness_;
  bool has_survivors_ = false;        // The recovery phase has chosen the nodes that must serve.
  std::optional<Duration> recovery_;  // the time from the end of the faults until the cluster served
  const Goal* current_goal_ = nullptr;
  std::string missing_;  // what is still missing to reach `current_goal_`
  NodeStates states_;
  bool stopped_ = false;  // The run has reached RunExtras::until_event.
};

}  // namespace metasrv::sim
