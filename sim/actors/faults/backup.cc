#include "sim/actors/faults/framework/fault.h"
#include "sim/actors/workload/backups.h"

namespace metasrv::sim {
namespace {

class ScheduledBackup final : public Fault {
 public:
  ScheduledBackup(const FaultKind& kind, const FaultContext& context)
      : Fault(kind, context), client_(world_, options_, cluster_, checkers_, context.verdict, context.probes) {}

  void Strike() override {
    const NodeId node = tools_.DrawNode();
    if (is_running_ || !cluster_.Running(node)) return;
    tools_.Hit();
    is_running_ = true;
    client_.Take(node, [this](const auto& /*lines*/) { is_running_ = false; });
  }

 private:
  BackupClient client_;
  bool is_running_ = false;
};

}  // namespace

extern const FaultKind k_backup = {
    .name = "backup",
    .group = FaultGroup::kOperators,
    .line = "an operator takes a backup of any node through `Export`",
    .options = {EveryMs("backup_every_ms", 150'000, 1500, 4000)},
    .make = Make<ScheduledBackup>,
};

}  // namespace metasrv::sim
