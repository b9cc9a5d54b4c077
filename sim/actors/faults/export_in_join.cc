#include <algorithm>

#include "sim/actors/faults/framework/fault.h"
#include "sim/actors/workload/backups.h"

namespace metasrv::sim {
namespace {

class ExportInJoin final : public Fault {
 public:
  ExportInJoin(const FaultKind& kind, const FaultContext& context)
      : Fault(kind, context),
        client_(world_, options_, cluster_, checkers_, context.verdict, context.probes, BackupClient::Checks::kLines) {}

  // The client port has just opened. A learner gets that far before the leader's entries have reached it.
  void OnServerStep(NodeId node, server::Step step) override {
    if (step != server::Step::kRegister || truth_.EverJoined(node) || !cluster_.Find(node)->leader()) return;
    if (!tools_.Chance("chance", node, tools_.Rate())) return;
    tools_.Hit();
    tools_.Isolate(node, Millis(options_.leader_wait_ms + options_.write_timeout_ms));
    tools_.Later(Duration(), [this, node] {
      if (cluster_.Running(node)) client_.Take(node, [](const auto& /*lines*/) {});
    });
  }

 private:
  BackupClient client_;
};

}  // namespace

extern const FaultKind k_export_in_join = {
    .name = "export_in_join",
    .group = FaultGroup::kTriggered,
    .line = "a joining node that knows its leader is cut off as its client port opens, and is asked for an export",
    .options = {PpmPerEvent("export_in_join_ppm", 60'000, 500'000, 1'000'000)},
    .prepare = [](OptionDraws& /*draw*/,
                  RunOptions& o) { o.join_under_faults = std::max<std::uint64_t>(o.join_under_faults, 1); },
    .make = Make<ExportInJoin>,
};

}  // namespace metasrv::sim
