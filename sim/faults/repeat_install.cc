#include <algorithm>
#include <cstdint>

#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kStopPpm = 100'000;

class RepeatInstall final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    if (tools_.Leads(victim_) || !cluster_.Ready(victim_) || Count(TraceKind::kSnapshotReceiveStarted) > 0) return;
    tools_.Hit();
    tools_.LeaveBehind(victim_);
  }
  void OnDiskStep(NodeId node, DiskStep step) override {
    if (node != victim_ || step != DiskStep::kStaged || Count(TraceKind::kSnapshotReceiveResumed) > 0) return;
    if (!tools_.Chance("stop", node, kStopPpm)) return;
    tools_.Later(Duration(),
                 [this] { cluster_.StopGracefully(victim_, [this] { tools_.StartAfter(victim_, Duration()); }); });
  }
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (node != victim_ || event.kind != TraceKind::kSnapshotInstalled) return;
    if (Count(TraceKind::kSnapshotReceiveResumed) > 0) tools_.Hit("install_after_resumed");
    tools_.Later(Duration(), [this] { tools_.LeaveBehind(victim_); });
  }

 private:
  // In the victim's present process.
  [[nodiscard]] std::uint64_t Count(TraceKind kind) const {
    const Cluster::EventCounts& events = cluster_.EventsOf(victim_);
    return events.contains(kind) ? events.at(kind) : 0;
  }

  const NodeId victim_ = cluster_.nodes().back();
};

}  // namespace

extern const FaultKind k_repeat_install = {
    .name = "repeat_install",
    .group = FaultGroup::kOverTime,
    .line = "a follower restarts while it receives a snapshot, and needs the next one as soon as it has installed it",
    .options = {EveryMs("repeat_install_every_ms", 25'000, 200, 800)},
    .more_probes = {"install_after_resumed"},
    .prepare =
        [](OptionDraws& /*draw*/, RunOptions& o) {
          o.keep_logs = 0;
          o.snapshot_chunk_bytes = std::min<std::uint64_t>(o.snapshot_chunk_bytes, 64);
        },
    .make = Make<RepeatInstall>,
};

}  // namespace metasrv::sim
