#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class WriteError final : public Fault {
 public:
  using Fault::Fault;
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind != TraceKind::kCommitted || !tools_.Chance("chance", node, tools_.Rate())) return;
    tools_.Hit();
    cluster_.machine(node).disk().FailNext(io::DiskPart::kState);
  }
};

}  // namespace

extern const FaultKind k_write_error = {
    .name = "write_error",
    .group = FaultGroup::kTriggered,
    .line = "the next write of the state fails while entries are being applied; the node stops and is started again",
    .options = {PpmPerEvent("write_error_ppm", 60'000, 2'000, 30'000)},
    .make = Make<WriteError>,
};

}  // namespace metasrv::sim
