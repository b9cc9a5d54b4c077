// Checks that a node calls its disk slow only after a slow write.
#include <map>

#include "consensus/core.h"
#include "sim/checkers/invariants/disk_levels.h"
#include "sim/checkers/process/process_checkers.h"

namespace metasrv::sim {
namespace {

class DiskLevelChecker final : public ProcessChecker {
 public:
  using ProcessChecker::ProcessChecker;

  void OnNodeStarted(NodeId machine) override { nodes_[machine] = {}; }
  void OnNodeEnded(NodeId machine) override { nodes_.erase(machine); }
  void OnLogIssued(NodeId machine, const io::LogBatch& /*batch*/) override {
    if (nodes_.contains(machine)) nodes_.at(machine).OnIssued(NowOn(machine));
  }
  void OnLogDurable(NodeId machine) override {
    if (nodes_.contains(machine)) nodes_.at(machine).OnDurable(NowOn(machine));
  }
  void OnTrace(NodeId machine, const TraceEvent& event) override {
    if (event.kind != TraceKind::kDiskHealth) return;
    const Duration election_timeout = cluster_.Find(machine)->raft().core().options().election_timeout_min;
    nodes_.at(machine).OnLevel(machine, static_cast<DiskLevel>(event.a), NowOn(machine), election_timeout, verdict_);
  }

 private:
  std::map<NodeId, DiskLevels> nodes_;  // By machine, while its node runs.
};

}  // namespace

std::unique_ptr<ProcessChecker> MakeDiskLevelChecker(const ProcessChecker::Context& context) {
  return std::make_unique<DiskLevelChecker>(context);
}

}  // namespace metasrv::sim
