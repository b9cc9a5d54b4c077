// Counts the rare situations that events of the cluster reveal. It checks nothing.
#include <set>

#include "sim/checkers/process/process_checkers.h"
#include "sim/checkers/process/trace_probes.h"

namespace metasrv::sim {
namespace {

class SituationCounter final : public ProcessChecker {
 public:
  using ProcessChecker::ProcessChecker;

  void OnTrace(NodeId /*machine*/, const TraceEvent& event) override { CountTraceEvent(event, probes_); }
  void OnLosingPower(NodeId machine) override {
    probes_.Hit(Probe::k_crash_leader, truth_.Leader() == machine ? 1 : 0);
  }
  void OnLaunched(NodeId machine, const node::NodeOptions& /*options*/) override { stopping_leaders_.erase(machine); }
  void OnSignalled(NodeId machine) override {
    if (truth_.Leader() != machine) return;
    probes_.Hit(Probe::k_stop_hand_over);
    stopping_leaders_.insert(machine);
  }
  void OnDied(NodeId machine, const io::LogContents& /*log*/) override {
    if (stopping_leaders_.contains(machine) && truth_.Leader()) probes_.Hit(Probe::k_stop_handed_over);
  }

 private:
  std::set<NodeId> stopping_leaders_;
};

}  // namespace

std::unique_ptr<ProcessChecker> MakeSituationCounter(const ProcessChecker::Context& context) {
  return std::make_unique<SituationCounter>(context);
}

}  // namespace metasrv::sim
