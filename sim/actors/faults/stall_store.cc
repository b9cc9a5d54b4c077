#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kInTransferPpm = 600'000;
constexpr std::uint64_t kInTransferMaxMs = 300;

class StallStore final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    Stall(node, tools_.Draw("part", 0, 2) == 0 ? io::DiskPart::kState : io::DiskPart::kLog, tools_.DrawFaultDuration());
  }
  // Stalls the log of a node that is sent a snapshot, so that the new state may become durable before the log does.
  void OnTrace(NodeId /*node*/, const TraceEvent& event) override {
    const NodeId peer(event.a);
    const bool is_sent = event.kind == TraceKind::kSnapshotSendStarted && Contains(cluster_.ids(), peer);
    if (!is_sent || !tools_.Chance("in_transfer", peer, kInTransferPpm)) return;
    Stall(peer, io::DiskPart::kLog, tools_.DrawDuration("transfer", kInTransferMaxMs));
  }

 private:
  void Stall(NodeId node, io::DiskPart part, Duration span) {
    io::SimDisk& disk = cluster_.machine(node).disk();
    tools_.Hit();
    disk.SetStalled(true, part);
    tools_.Later(span, [&disk, part] { disk.SetStalled(false, part); });
  }
};

}  // namespace

extern const FaultKind k_stall_store = {
    .name = "stall_store",
    .group = FaultGroup::kRecurring,
    .line =
        "the log of a node hangs for a while, often during a snapshot, and its state goes on; or the other way round",
    .options = {EveryMs("stall_store_every_ms", 120'000, 400, 3000)},
    .themes = {Theme::kSnapshots},
    .make = Make<StallStore>,
};

}  // namespace metasrv::sim
