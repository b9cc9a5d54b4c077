#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class CrashInInstall final : public Fault {
 public:
  using Fault::Fault;
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind == TraceKind::kSnapshotSendStarted || event.kind == TraceKind::kSnapshotInstalled) Perhaps(node);
  }
  void OnDiskStep(NodeId node, DiskStep step) override {
    if (step == DiskStep::kInstalled) Perhaps(node);
  }

 private:
  void Perhaps(NodeId node) {
    tools_.Perhaps(node, [this](NodeId n) { tools_.TakeDown(n); });
  }
};

}  // namespace

extern const FaultKind k_crash_in_install = {
    .name = "crash_in_install",
    .group = FaultGroup::kOnState,
    .line = "either end goes down right after a snapshot transfer began, or during or after the installation",
    .options = {AtEach("crash_in_install_ppm", 200'000, 50'000, 600'000)},
    .themes = {Theme::kSnapshots, Theme::kDisks},
    .make = Make<CrashInInstall>,
};

}  // namespace metasrv::sim
