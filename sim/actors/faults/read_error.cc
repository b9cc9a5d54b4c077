#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class ReadError final : public Fault {
 public:
  using Fault::Fault;
  void OnTrace(NodeId node, const TraceEvent& event) override {
    const bool reads = event.kind == TraceKind::kLoadAsked || event.kind == TraceKind::kLoadedToApply;
    if (!reads || !tools_.Chance("chance", node, tools_.Rate())) return;
    tools_.Hit();
    cluster_.machine(node).disk().FailNext(io::DiskPart::kLogReads);
  }
};

}  // namespace

extern const FaultKind k_read_error = {
    .name = "read_error",
    .group = FaultGroup::kTriggered,
    .line = "one read of entries that are to be sent or applied fails; the node stops and is started again",
    .options = {PpmPerEvent("read_error_ppm", 100'000, 2'000, 50'000)},
    .themes = {Theme::kDisks},
    .make = Make<ReadError>,
};

}  // namespace metasrv::sim
