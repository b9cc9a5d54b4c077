#include <algorithm>

#include "sim/cluster/copies.h"
#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Copy final : public Fault {
 public:
  using Fault::Fault;
  Copy(const FaultKind& kind, const FaultContext& context)
      : Fault(kind, context), copies_(context.world, context.cluster, context.judges, context.probes) {}

  void Strike() override {
    const auto& ids = cluster_.ids();
    const NodeId node = tools_.DrawNode();
    if (!std::ranges::all_of(ids, [&](NodeId id) { return tools_.MayLoseDisk(id); })) return;
    tools_.Hit();
    const bool all = tools_.Draw("all", 0, 2) == 0;
    if (all) tools_.Hit("all_copied");
    copies_.Start(all ? ids : std::vector{node});
    if (all || tools_.Draw("original_down", 0, 1) == 0) return;
    // Its original is down for so long that the copy is taken for a node that moved.
    tools_.Crash(node, tools_.DrawDown() + Duration::Seconds(2));
  }
  void End() override { copies_.EndAll(); }

 private:
  Copies copies_;
};

}  // namespace

extern const FaultKind k_copy = {
    .name = "copy",
    .group = FaultGroup::kOverTime,
    .line = "copies of one directory or of all are started beside the originals, at addresses of their own",
    .options = {EveryMs("copy_every_ms", 60'000, 500, 3000)},
    .more_probes = {"all_copied"},
    .exchanges_disks = true,
    .prepare = [](OptionDraws&, RunOptions& o) { o.faults.Set("move_every_ms", 0); },
    .make = Make<Copy>,
};

}  // namespace metasrv::sim
