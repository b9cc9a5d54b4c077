#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class FaultAtStep final : public Fault {
 public:
  using Fault::Fault;
  void OnDiskStep(NodeId node, DiskStep step) override {
    if (!IsTriggerStep(step) || !tools_.Chance("chance", node, tools_.Rate())) return;
    tools_.Hit();
    io::SimDisk& disk = cluster_.machine(node).disk();
    switch (tools_.Draw("how", 0, 3)) {
      case 0: return disk.FailNext(io::DiskPart::kState);
      case 1: return disk.FailNext(io::DiskPart::kLog);
      case 2:
        disk.SetFreeBytes(0);
        return tools_.Later(tools_.DrawFaultDuration(), [&disk] { disk.SetFreeBytes(UINT64_MAX); });
      default:
        disk.SetStalled(true);
        return tools_.Later(tools_.DrawFaultDuration(), [&disk] { disk.SetStalled(false); });
    }
  }

 private:
  static bool IsTriggerStep(DiskStep step) {
    return step == DiskStep::kFirstWrite || step == DiskStep::kPurge || step == DiskStep::kStaged ||
           step == DiskStep::kFlushBegun || step == DiskStep::kInstallBegun;
  }
};

}  // namespace

extern const FaultKind k_disk_step = {
    .name = "disk_step",
    .group = FaultGroup::kTriggered,
    .line =
        "a disk fails, is full or hangs while a state is collected, installed or flushed, the log is purged, or a new "
        "disk is written for the first time; a node that stops is started again",
    .options = {PpmPerEvent("disk_step_ppm", 200'000, 5'000, 200'000)},
    .themes = {Theme::kSnapshots, Theme::kDisks},
    .make = Make<FaultAtStep>,
};

}  // namespace metasrv::sim
