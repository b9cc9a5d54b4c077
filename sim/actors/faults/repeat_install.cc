#include <algorithm>
#include <cstdint>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kStopPpm = 100'000;
constexpr std::uint64_t kDownMaxMs = 2500;

class RepeatInstall final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    if (tools_.Leads(victim_) || !cluster_.Ready(victim_) ||
        cluster_.CountOf(victim_, TraceKind::kSnapshotReceiveStarted) > 0)
      return;
    tools_.Hit();
    tools_.LeaveBehind(victim_);
  }
  void OnDiskStep(NodeId node, DiskStep step) override {
    if (node != victim_ || step != DiskStep::kStaged ||
        cluster_.CountOf(victim_, TraceKind::kSnapshotReceiveResumed) > 0)
      return;
    if (!tools_.Chance("stop", node, kStopPpm)) return;
    // After a long downtime, the sender has abandoned the first snapshot and offers a newer one.
    const std::uint64_t down_ms =
        tools_.Draw("is_long", 0, 1) * 2 * (options_.snapshot_stall_ms + options_.snapshot_pin_ms);
    const Duration down = Millis(std::min(down_ms, kDownMaxMs));
    tools_.Later(Duration(), [this, down] {
      cluster_.StopGracefully(victim_, [this, down] {
        has_staged_ = true;
        tools_.StartAfter(victim_, down);
      });
    });
  }
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (node != victim_ || event.kind != TraceKind::kSnapshotInstalled) return;
    if (cluster_.CountOf(victim_, TraceKind::kSnapshotReceiveResumed) > 0) tools_.Hit("install_after_resumed");
    const bool had_staged = std::exchange(has_staged_, false);
    if (had_staged && cluster_.CountOf(victim_, TraceKind::kSnapshotReceiveResumed) == 0)
      tools_.Hit("install_over_staged");
    tools_.Later(Duration(), [this] { tools_.LeaveBehind(victim_); });
  }

 private:
  const NodeId victim_ = cluster_.nodes().back();
  bool has_staged_ = false;  // The victim was stopped during a transfer, and has installed no snapshot since.
};

}  // namespace

extern const FaultKind k_repeat_install = {
    .name = "repeat_install",
    .group = FaultGroup::kRecurring,
    .line =
        "a follower restarts while it receives a snapshot, gets the same one or a newer one, and needs the next one as "
        "soon as it has installed it",
    .options = {EveryMs("repeat_install_every_ms", 40'000, 200, 800)},
    .more_probes = {"install_after_resumed", "install_over_staged"},
    .prepare =
        [](OptionDraws& /*draw*/, RunOptions& o) {
          o.keep_logs = 0;
          o.snapshot_chunk_bytes = std::min<std::uint64_t>(o.snapshot_chunk_bytes, 64);
        },
    .make = Make<RepeatInstall>,
};

}  // namespace metasrv::sim
