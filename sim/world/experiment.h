#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/checkers/histories.h"
#include "sim/checkers/liveness.h"
#include "sim/checkers/progress.h"
#include "sim/cluster/cluster.h"
#include "sim/cluster/operator.h"
#include "sim/cluster/restore.h"
#include "sim/disaster/disaster.h"
#include "sim/disaster/disaster_check.h"
#include "sim/disaster/rescue.h"
#include "sim/drill/drill.h"
#include "sim/faults/framework/nemesis.h"
#include "sim/workload/api_watchers.h"
#include "sim/workload/backups.h"
#include "sim/workload/databend/query_nodes.h"
#include "sim/workload/workload.h"
#include "sim/world/run.h"

namespace metasrv::sim {

// Where the ids of a restored cluster start that are not those of the old one.
inline constexpr std::uint64_t kOtherIds = 11;

// What outlives the cluster that a backup was taken of.
struct Backup {
  std::vector<std::string> lines;
  std::uint64_t operations = 0;  // begun by the clients of that cluster
};

// What outlives a cluster that has lost all volumes.
struct LostCluster {
  io::SimBucket::Objects bucket;
  std::optional<std::map<std::string, meta::SeqV>> records;  // at the end of the archive; none: it has no write
  Instant end;
  std::uint64_t operations = 0;
  std::optional<io::SimBucket::Objects> earlier_bucket = {};  // before the last upload; it has a write too
};

// One cluster, phase by phase. At most one exists at a time, and one of its Go functions is called once.
class Experiment {
 public:
  // `backup`: what it is made of, if not null.
  Experiment(const RunOptions& options, const RunExtras& extras, const Backup* backup = nullptr);
  ~Experiment();
  Experiment(const Experiment&) = delete;
  Experiment& operator=(const Experiment&) = delete;

  // With `later_bucket`, which GoUntilRollback has returned for the same arguments, all volumes return to snapshots.
  RunResult Go(const io::SimBucket::Objects* later_bucket = nullptr);
  // Goes on for so long that the cluster can be given up. None when no node gave a backup, or the run is over.
  std::optional<Backup> GoUntilBackup();
  // Goes on beyond the moment of the snapshots, and returns what the bucket then holds.
  io::SimBucket::Objects GoUntilRollback();

  // Goes on until all volumes are lost.
  LostCluster GoUntilLoss();
  // Starts the same nodes again, empty.
  RunResult GoAfterLoss(const LostCluster& lost);

  // Leaves the fault model. The cluster must give no wrong answer, and its advice must lead to a cluster that serves.
  RunResult GoThroughDisasters();

  // A healthy cluster goes through ordinary events, one at a time. Databend must notice none of them.
  RunResult GoThroughOrdinaryEvents();

  // Without a verdict on what was not reached.
  RunResult Result();

 private:
  // A machine that runs and whose state is right.
  std::optional<NodeId> DrawExportable(int attempt);
  // None when the call fails, or the node has left the main history meanwhile.
  std::optional<std::vector<std::string>> TakeBackup(NodeId from);
  void CountRestored();
  io::World& Prepared();

  [[nodiscard]] bool Over() const { return verdict_.failed() || stopped_; }
  // Runs events until `end`, or until `enough` says so after one.
  template <class Enough>
  void RunUntil(Instant end, Enough enough);
  void RunFor(Duration span);
  // Looks every 10 ms.
  void Await(const std::function<bool()>& is_done, Duration timeout);
  // Runs until `goal` is reached, and fails the run if it stalls before. False: the run is over.
  bool Pursue(const Goal& goal);
  // Changes when the survivor that is furthest behind applies an entry, or a machine receives part of a snapshot.
  [[nodiscard]] std::uint64_t Position();
  void AwaitReady(const NodeSet& machines);
  void AwaitWatchFeeds();
  void DemandService();
  // Runs for a second, and returns what has kept the cluster from resting.
  [[nodiscard]] std::string TryToRest();

  // The phases.
  void Form();
  void BeginFaults();
  void RollBack(const io::SimBucket::Objects& later_bucket);
  void EndWorkload();
  void Recover();
  // No client asks anything. The cluster must settle, and every old request must have been answered.
  void BeQuiet();
  // Each procedure must leave a cluster that serves.
  void RunDrill();
  // A cluster that is whole again ends without findings.
  void CheckFindings();
  [[nodiscard]] Drill MakeDrill();
  void ReportToOrdinaryCheck();
  void LoadArchiveOf(const LostCluster& lost);
  void PruneIncomplete(const LostCluster& lost);
  // With a healthy bucket the archive reaches the end of the history, and any point of it can be restored.
  void CheckArchive();
  // Until the leader rightly calls the last write restorable.
  void AwaitRestorable();
  void AwaitEarlyDeletionFindings();
  void AwaitExpiry();
  void DeliverLateWrite();
  // Until there is a leader about which `complaint` is empty.
  void AwaitArchive(const Property& property, const std::function<std::string(NodeId leader)>& complaint);

  const RunOptions options_;
  const RunExtras extras_;
  Verdict verdict_;
  Probes probes_;
  io::World world_;
  Histories histories_;
  Judges& judges_;  // of the main history, as is the oracle
  Oracle& oracle_;
  const std::optional<Restored> restored_;
  // These outlive the cluster, which reports its last events while it is destroyed.
  std::optional<WriteCopies> write_copies_;
  std::optional<Rescue> rescue_;
  std::optional<DisasterCheck> disaster_check_;
  const std::unique_ptr<OrdinaryCheck> ordinary_check_;  // null unless the run has only ordinary events
  Cluster cluster_;
  Roster roster_;
  Operator operator_;
  Workload workload_;
  ApiWatchers api_watchers_;
  const std::vector<std::unique_ptr<QueryNode>> query_nodes_;
  BackupClient backups_;
  std::optional<Disaster> disaster_;
  Nemesis nemesis_;
  Liveness liveness_;
  bool has_survivors_ = false;  // the healing has chosen them
  std::optional<Duration> recovery_;
  const Goal* pursued_ = nullptr;
  std::string missing_;  // for that goal
  NodeStates states_;
  bool stopped_ = false;
};

}  // namespace metasrv::sim
