#include "sim/faults/framework/ordered_faults.h"

#include <algorithm>

namespace metasrv::sim {

void OrderedFaults::Start() {
  for (const Order& order : options_.orders) {
    tools_.Later(std::max(order.at - world_.now(), Duration()), [this, order] { CarryOut(order); });
  }
}

void OrderedFaults::CarryOut(const Order& order) {
  const NodeId node = order.node;
  const auto& ids = cluster_.ids();
  if (!Contains(ids, node)) return;
  world_.Note("somebody asks for " + ToString(order));
  io::SimDisk& disk = cluster_.machine(node).disk();
  switch (order.kind) {
    case Order::Kind::kCrash: tools_.Crash(node, order.span); break;
    case Order::Kind::kKill:
      cluster_.Kill(node);
      world_.After(order.span, [this, node] { cluster_.Start(node); });
      break;
    case Order::Kind::kPause: tools_.Pause(node, order.span); break;
    case Order::Kind::kCut: tools_.Isolate(node, order.span); break;
    case Order::Kind::kStall:
      disk.SetStalled(true);
      tools_.Later(order.span, [&disk] { disk.SetStalled(false); });
      break;
    case Order::Kind::kLead:
      if (const auto leader = cluster_.Leader()) {
        cluster_.admin().Get(*leader, "/v1/ctrl/trigger_transfer_leader?to=" + std::to_string(node.value()));
      }
      break;
    case Order::Kind::kRemove:
      for (const NodeId via : ids) {
        if (via != node && cluster_.Running(via) && cluster_.Ready(node)) return operator_.Leave(node, via);
      }
      break;
    case Order::Kind::kCount: break;
  }
}

}  // namespace metasrv::sim
