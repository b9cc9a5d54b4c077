#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kCrashInStallRate = EveryMs("crash_in_stall_every_ms", 150'000, 500, 3000);
constexpr FaultOption kCrashInStallMax = {"crash_in_stall_max_ms", "the longest stall before the power cut",
                                          OneOf(100, 500, 2500), 500};

class CrashInStall final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    if (is_stalled_) return;
    is_stalled_ = true;
    const auto leader = truth_.Leader();
    const NodeId node = leader && tools_.Draw("leader", 0, 1) == 0 ? *leader : tools_.DrawNode();
    io::SimDisk& disk = cluster_.machine(node).disk();
    // In half of the cases only the log stalls, because the state can then overtake it.
    const std::uint64_t parts = tools_.Draw("parts", 0, 3);
    if (parts != 0) disk.SetStalled(true, io::DiskPart::kLog);
    if (parts <= 1) disk.SetStalled(true, io::DiskPart::kState);
    const Duration span = tools_.DrawDuration("stall", tools_.Value(kCrashInStallMax));
    tools_.Later(tools_.DrawDuration("flush", tools_.Value(kCrashInStallMax)), [this, node] {
      if (cluster_.Running(node) && !world_.Paused(node)) cluster_.Find(node)->TriggerSnapshot();
    });
    tools_.Later(span, [this, node, &disk] {
      CutPower(node);
      disk.SetStalled(false);
      is_stalled_ = false;
    });
  }

 private:
  void CutPower(NodeId stalled) {
    const bool hits_all = tools_.Draw("all", 0, 2) == 0;
    tools_.Hit();
    if (hits_all) tools_.Hit("crash_all_in_stall");
    for (const NodeId id : hits_all ? cluster_.ids() : NodeSet{stalled}) tools_.Crash(id, tools_.DrawDowntime());
  }

  bool is_stalled_ = false;
};

}  // namespace

extern const FaultKind k_crash_in_stall = {
    .name = "crash_in_stall",
    .group = FaultGroup::kRecurring,
    .line =
        "a node's log, state or both stall; at any moment of that, it or all nodes lose their power and start again",
    .options = {kCrashInStallRate, kCrashInStallMax},
    .more_probes = {"crash_all_in_stall"},
    .themes = {Theme::kDisks},
    .make = Make<CrashInStall>,
};

}  // namespace metasrv::sim
