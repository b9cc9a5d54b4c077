#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class DiskError final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    if (!cluster_.Running(node)) return;
    tools_.Hit();
    io::SimDisk& disk = cluster_.machine(node).disk();
    disk.FailNext(tools_.Draw("how", 0, 2) == 0 ? io::DiskPart::kState : io::DiskPart::kLog);
  }
};

}  // namespace

extern const FaultKind k_disk_error = {
    .name = "disk_error",
    .group = FaultGroup::kRecurring,
    .line = "the next sync of a log or a state fails; the node stops and is started again",
    .options = {EveryMs("disk_error_every_ms", 100'000, 2000, 8000)},
    .make = Make<DiskError>,
};

}  // namespace metasrv::sim
