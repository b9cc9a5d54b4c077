#include <optional>
#include <utility>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class FreeSpaceInTransfer final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const std::optional<NodeId> leader = truth_.Leader();
    if (!leader || full_node_) return;
    full_node_ = leader;
    cluster_.machine(*leader).disk().SetFreeBytes(node::NodeOptions().disk_free_critical - 1);
    tools_.Later(tools_.FailoverTime(), [this] { Free(); });
  }
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind != TraceKind::kHandOver || node != full_node_) return;
    tools_.Hit();
    tools_.Later(Duration(), [this, node] {
      Free();
      tools_.Isolate(node, tools_.FailoverTime());
    });
  }

 private:
  void Free() {
    if (full_node_) cluster_.machine(*std::exchange(full_node_, std::nullopt)).disk().SetFreeBytes(UINT64_MAX);
  }

  std::optional<NodeId> full_node_;
};

}  // namespace

extern const FaultKind k_room_in_hand_over = {
    .name = "room_in_hand_over",
    .group = FaultGroup::kRecurring,
    .line = "a leader's disk fills up, and has room again while the leader, cut off, still tries to hand over",
    .options = {EveryMs("room_in_hand_over_every_ms", 60'000, 3000, 10'000)},
    .make = Make<FreeSpaceInTransfer>,
};

}  // namespace metasrv::sim
