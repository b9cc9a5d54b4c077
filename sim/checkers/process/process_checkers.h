#pragma once

#include <memory>
#include <optional>

#include "sim/checkers/progress.h"
#include "sim/checkers/truth/api_ledger.h"
#include "sim/checkers/truth/lineage.h"

namespace metasrv::sim {

class ArchiveCheck;

// The base of the checkers that observe the cluster's processes. A checker keeps its own state, and reads the ground
// truth, which has seen each event before it.
class ProcessChecker : public ClusterObserver {
 public:
  // Everything referenced here outlives the checker.
  struct Context {
    io::World& world;
    const RunOptions& options;
    Cluster& cluster;
    GroundTruth& truth;
    Lineage& lineage;
    ApiLedger& ledger;
    const ArchiveCheck& archive;
    Verdict& verdict;
    Probes& probes;
  };

  explicit ProcessChecker(const Context& context) : context_(context) {}

  // The faults and the clients have stopped. Returns what must still happen, however long it takes.
  [[nodiscard]] virtual std::optional<Goal> GoalAtRest() { return std::nullopt; }

 protected:
  // Returns the time by the clock of `machine`.
  [[nodiscard]] Instant NowOn(NodeId machine) const { return cluster_.machine(machine).clock().Now(); }

  const Context context_;
  const RunOptions& options_ = context_.options;
  Cluster& cluster_ = context_.cluster;
  GroundTruth& truth_ = context_.truth;
  Histories& histories_ = truth_.histories();
  Verdict& verdict_ = context_.verdict;
  Probes& probes_ = context_.probes;
};

// Each of these is defined in the file of its name. The checkers of this group hold in every run.
[[nodiscard]] std::unique_ptr<ProcessChecker> MakeSituationCounter(const ProcessChecker::Context& context);
[[nodiscard]] std::unique_ptr<ProcessChecker> MakeExitChecker(const ProcessChecker::Context& context);
[[nodiscard]] std::unique_ptr<ProcessChecker> MakeStopChecker(const ProcessChecker::Context& context);
[[nodiscard]] std::unique_ptr<ProcessChecker> MakeRetentionChecker(const ProcessChecker::Context& context);
[[nodiscard]] std::unique_ptr<ProcessChecker> MakePortChecker(const ProcessChecker::Context& context);
[[nodiscard]] std::unique_ptr<ProcessChecker> MakeStatusChecker(const ProcessChecker::Context& context);
[[nodiscard]] std::unique_ptr<ProcessChecker> MakeContactChecker(const ProcessChecker::Context& context);
[[nodiscard]] std::unique_ptr<ProcessChecker> MakeTransportChecker(const ProcessChecker::Context& context);
[[nodiscard]] std::unique_ptr<ProcessChecker> MakeCascadeChecker(const ProcessChecker::Context& context);
[[nodiscard]] std::unique_ptr<ProcessChecker> MakeBindingChecker(const ProcessChecker::Context& context);
// The checkers of this group need the histories, and so hold only within the fault model.
[[nodiscard]] std::unique_ptr<ProcessChecker> MakeCallChecker(const ProcessChecker::Context& context);
[[nodiscard]] std::unique_ptr<ProcessChecker> MakeControlChecker(const ProcessChecker::Context& context);
[[nodiscard]] std::unique_ptr<ProcessChecker> MakeSetAsideChecker(const ProcessChecker::Context& context);
[[nodiscard]] std::unique_ptr<ProcessChecker> MakeDiskLevelChecker(const ProcessChecker::Context& context);

}  // namespace metasrv::sim
