#include <algorithm>
#include <optional>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class OvertakeTerm final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    const std::optional<NodeId> leader = truth_.Leader();
    if (stalled_ || !leader || leader == node || world_.Paused(*leader)) return;
    tools_.Hit();
    stalled_ = node;
    cluster_.machine(node).disk().SetStalled(true, io::DiskPart::kLog);
    tools_.Transfer(*leader);
    tools_.Later(tools_.FailoverTime() * 2, [this, node] { Release(node); });
  }
  void OnDiskStep(NodeId node, DiskStep step) override {
    if (node != stalled_ || step != DiskStep::kInstalled) return;
    tools_.Later(Duration(), [this, node] {
      tools_.Hit("term_overtaken");
      tools_.Crash(node, tools_.DrawDowntime());
      Release(node);
    });
  }

 private:
  void Release(NodeId node) {
    if (node != stalled_) return;
    stalled_.reset();
    cluster_.machine(node).disk().SetStalled(false, io::DiskPart::kLog);
  }

  std::optional<NodeId> stalled_;
};

}  // namespace

extern const FaultKind k_overtake_term = {
    .name = "overtake_term",
    .group = FaultGroup::kRecurring,
    .line =
        "the log of a follower hangs while the leader changes, and its power fails when it has installed a snapshot",
    .options = {EveryMs("overtake_term_every_ms", 40'000, 200, 1000)},
    .more_probes = {"term_overtaken"},
    .prepare =
        [](OptionDraws& /*draw*/, RunOptions& o) {
          o.snapshot_logs = std::min<std::uint64_t>(o.snapshot_logs, 8);
          o.keep_logs = 0;
        },
    .make = Make<OvertakeTerm>,
};

}  // namespace metasrv::sim
