#include <optional>
#include <utility>

#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class RoomInHandOver final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const std::optional<NodeId> leader = cluster_.Leader();
    if (!leader || filled_) return;
    filled_ = leader;
    cluster_.machine(*leader).disk().SetFreeBytes(node::NodeOptions().disk_free_critical - 1);
    tools_.Later(tools_.LongCut(), [this] { Free(); });
  }
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind != TraceKind::kHandOver || node != filled_) return;
    tools_.Hit();
    tools_.Later(Duration(), [this, node] {
      Free();
      tools_.Isolate(node, tools_.LongCut());
    });
  }

 private:
  void Free() {
    if (filled_) cluster_.machine(*std::exchange(filled_, std::nullopt)).disk().SetFreeBytes(UINT64_MAX);
  }

  std::optional<NodeId> filled_;
};

}  // namespace

extern const FaultKind k_room_in_hand_over = {
    .name = "room_in_hand_over",
    .group = FaultGroup::kOverTime,
    .line = "a leader's disk fills up, and has room again while the leader, cut off, still tries to hand over",
    .options = {EveryMs("room_in_hand_over_every_ms", 60'000, 3000, 10'000)},
    .make = Make<RoomInHandOver>,
};

}  // namespace metasrv::sim
