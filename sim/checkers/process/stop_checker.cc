// Checks what clients and the bucket see of a graceful stop.
#include <functional>
#include <map>

#include "sim/checkers/archive/archive_check.h"
#include "sim/checkers/process/process_checkers.h"
#include "sim/checkers/process/stop_check.h"

namespace metasrv::sim {
namespace {

class StopChecker final : public ProcessChecker {
 public:
  using ProcessChecker::ProcessChecker;

  void OnLaunched(NodeId machine, const node::NodeOptions& /*options*/) override {
    processes_.erase(machine);
    processes_.emplace(machine,
                       Process{{machine, std::bind_front(&ArchiveCheck::ArchivedEnd, &context_.archive), verdict_}});
  }
  void OnFailure(NodeId machine, const node::Exit& /*exit*/) override { processes_.at(machine).has_failed = true; }
  void OnConnectionsChanged(NodeId machine, const PortUsage& usage) override {
    if (usage.port == server::PortName::kClient) processes_.at(machine).check.OnClientConnections(usage.connections);
  }
  void OnWriteEnded(NodeId machine, const EndedWrite& write) override {
    if (write.outcome.ok() && write.outcome.entry)
      processes_.at(machine).check.OnAcknowledged(write.outcome.entry->index);
  }
  void OnTrace(NodeId machine, const TraceEvent& event) override {
    const bool is_graceful = event.kind == TraceKind::kStopped && event.a == 0;
    if (is_graceful && cluster_.machine(machine).running()) processes_.at(machine).check.OnNodeStopped();
  }

  void OnStep(NodeId machine, server::Step step) override {
    if (!IsStopStep(step)) return;
    Process& process = processes_.at(machine);
    if (!process.has_failed) process.check.OnStep(step, cluster_.FindArchiveReport(machine), NowOn(machine));
  }

 private:
  struct Process {
    StopCheck check;
    bool has_failed = false;
  };

  std::map<NodeId, Process> processes_;  // by machine
};

}  // namespace

std::unique_ptr<ProcessChecker> MakeStopChecker(const ProcessChecker::Context& context) {
  return std::make_unique<StopChecker>(context);
}

}  // namespace metasrv::sim
