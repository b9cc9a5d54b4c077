#include "sim/actors/faults/framework/fault.h"
#include "sim/actors/workload/simple_client.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kReadEveryMs = 20;
constexpr std::uint64_t kApplyMaxMs = 150;
constexpr std::uint64_t kRarelyApplyMaxMs = 1500;
constexpr std::uint64_t kRarelyPpm = 100'000;

class SlowApply final : public Fault {
 public:
  using Fault::Fault;
  void Start() override {
    tools_.Every(kReadEveryMs, [this] { Read(tools_.DrawNode()); });
  }
  Duration OnJob(NodeId node, server::Lane lane) override {
    if (lane != server::Lane::kApply || !tools_.Chance("chance", node, tools_.Rate())) return {};
    tools_.Hit();
    tools_.Later(Duration(), [this, node] { Read(node); });
    return tools_.DrawDuration("delay", tools_.Chance("long", node, kRarelyPpm) ? kRarelyApplyMaxMs : kApplyMaxMs);
  }

 private:
  void Read(NodeId node) {
    if (cluster_.Ready(node)) client_.Get(node, "never written", [](std::optional<bool> /*exists*/) {});
  }

  SimpleClient client_{world_, options_, cluster_};
};

// Half of the runs make every entry large and isolate leaders. A node collects the keys of a large entry before the
// entry is committed, so a new leader may replace it meanwhile.
void PrepareForSlowApply(OptionDraws& draw, RunOptions& o) {
  o.apply_aside_bytes = 0;
  if (!draw.Chance("slow_apply.replaced", 500'000)) return;
  o.knobs.at("node.large_entry_bytes") = 1;
  o.faults.Set("isolate_leader_every_ms", 2 * o.election_max_ms);
}

}  // namespace

extern const FaultKind k_slow_apply = {
    .name = "slow_apply",
    .group = FaultGroup::kTriggered,
    .line = "applying entries takes long, and meanwhile clients ask for early views",
    .options = {PpmPerEvent("slow_apply_ppm", 100'000, 200'000, 1'000'000)},
    .themes = {Theme::kLeaderships},
    .prepare = PrepareForSlowApply,
    .make = Make<SlowApply>,
};

}  // namespace metasrv::sim
