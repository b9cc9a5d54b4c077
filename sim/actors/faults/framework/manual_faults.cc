#include "sim/actors/faults/framework/manual_faults.h"

#include <algorithm>

namespace metasrv::sim {

void ManualFaults::Start() {
  for (const ManualFault& fault : options_.orders) {
    tools_.Later(std::max(fault.at - world_.now(), Duration()), [this, fault] { Inject(fault); });
  }
}

void ManualFaults::Inject(const ManualFault& fault) {
  const NodeId node = fault.node;
  const auto& ids = cluster_.ids();
  if (!Contains(ids, node)) return;
  world_.Note("somebody asks for " + ToString(fault));
  io::SimDisk& disk = cluster_.machine(node).disk();
  switch (fault.kind) {
    case ManualFault::Kind::kCrash: tools_.Crash(node, fault.span); break;
    case ManualFault::Kind::kKill:
      cluster_.Kill(node);
      world_.After(fault.span, [this, node] { cluster_.Start(node); });
      break;
    case ManualFault::Kind::kPause: tools_.Pause(node, fault.span); break;
    case ManualFault::Kind::kCut: tools_.Isolate(node, fault.span); break;
    case ManualFault::Kind::kStall:
      disk.SetStalled(true);
      tools_.Later(fault.span, [&disk] { disk.SetStalled(false); });
      break;
    case ManualFault::Kind::kLead:
      if (const auto leader = roster_.Leader()) {
        cluster_.admin().Get(*leader, "/v1/ctrl/trigger_transfer_leader?to=" + std::to_string(node.value()));
      }
      break;
    case ManualFault::Kind::kRemove:
      for (const NodeId via : ids) {
        if (via != node && cluster_.Running(via) && cluster_.Ready(node)) return operator_.Leave(node, via);
      }
      break;
    case ManualFault::Kind::kCount: break;
  }
}

}  // namespace metasrv::sim
