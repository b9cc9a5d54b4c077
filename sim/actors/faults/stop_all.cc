#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class StopAll final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    tools_.Hit();
    for (const NodeId node : cluster_.ids()) tools_.StopGracefully(node);
  }
  // Slow uploads are still running when a step of the stop begins.
  Duration OnJob(NodeId node, server::Lane lane) override {
    if (lane != server::Lane::kArchiveLog || !cluster_.Stopping(node)) return {};
    return Millis(tools_.Draw("upload", 0, options_.archive_upload_ms / 3));
  }
};

}  // namespace

extern const FaultKind k_stop_all = {
    .name = "stop_all",
    .group = FaultGroup::kRecurring,
    .line = "all nodes get SIGTERM at once, while their uploads are slow; each starts again after a while",
    .options = {EveryMs("stop_all_every_ms", 80'000, 1000, 4000)},
    .prepare =
        [](OptionDraws& draw, RunOptions& o) {
          if (draw.Chance("stop_all.archive", 500'000)) o.archive = 1;
        },
    .make = Make<StopAll>,
};

}  // namespace metasrv::sim
