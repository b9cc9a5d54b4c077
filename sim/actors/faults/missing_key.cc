#include <algorithm>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class MissingKey final : public Fault {
 public:
  using Fault::Fault;

  void Strike() override {
    const NodeId machine = tools_.DrawNode();
    const auto is_encrypted = [](const auto& object) { return object.first.ends_with(".enc"); };
    const bool shows_key = std::ranges::any_of(cluster_.archive().bucket().objects(), is_encrypted);
    if (keyless_ || !cluster_.Running(machine)) return;
    if (tools_.ReachesLimit(Limit::kUnmarkedKey, !shows_key || checkers_.archive().expects_corruption())) return;
    tools_.Hit();
    keyless_ = machine;
    cluster_.archive().SetKeyless(machine);
    tools_.TakeDown(machine);
  }

  void End() override {
    cluster_.archive().SetKeyless(std::nullopt);
    if (!keyless_ || !cluster_.StepOf(*keyless_)) return;
    world_.Note("the operator gives " + Name(*keyless_) + " the key");
    cluster_.Kill(*keyless_);
    cluster_.Start(*keyless_);
  }

 private:
  std::optional<NodeId> keyless_;
};

void PrepareMissingKey(OptionDraws& /*draw*/, RunOptions& options) {
  options.archive = 1;
  options.archive_keys = std::max<std::uint64_t>(options.archive_keys, 1);
}

}  // namespace

extern const FaultKind k_missing_key = {
    .name = "missing_key",
    .group = FaultGroup::kRecurring,
    .line = "a node of an encrypted archive runs without the key until the faults end",
    .options = {EveryMs("missing_key_every_ms", 30'000, 300, 1000)},
    .prepare = PrepareMissingKey,
    .make = Make<MissingKey>,
};

}  // namespace metasrv::sim
