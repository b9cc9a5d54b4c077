#pragma once

#include <memory>
#include <vector>

#include "sim/checkers/archive/archive_check.h"
#include "sim/checkers/process/log_checker.h"

namespace metasrv::sim {

// All observers that check one run, in the order in which they see each event of the cluster.
class Checkers {
 public:
  // All reference arguments must outlive this object. `token_of` finds the client's operation in a command.
  Checkers(io::World& world, const RunOptions& options, Cluster& cluster, History::TokenOf token_of, Verdict& verdict,
           Probes& probes);
  // Dismantles the cluster, whose watches refer to the checkers.
  ~Checkers();
  Checkers(const Checkers&) = delete;
  Checkers& operator=(const Checkers&) = delete;

  [[nodiscard]] GroundTruth& truth() { return truth_; }
  [[nodiscard]] Histories& histories() { return histories_; }
  [[nodiscard]] Lineage& lineage() { return lineage_; }
  [[nodiscard]] ApiLedger& ledger() { return ledger_; }
  [[nodiscard]] ArchiveCheck& archive() { return archive_; }
  [[nodiscard]] AuditCheck& AuditOf(NodeId machine) { return logs_.AuditOf(machine); }
  // See ProcessChecker::GoalAtRest.
  [[nodiscard]] std::vector<Goal> GoalsAtRest();

 private:
  Cluster& cluster_;
  Histories histories_;
  GroundTruth truth_;
  Lineage lineage_;
  ApiLedger ledger_;
  ArchiveCheck archive_;
  const ProcessChecker::Context context_;
  LogChecker logs_{context_};
  std::vector<std::unique_ptr<ProcessChecker>> others_;
};

}  // namespace metasrv::sim
