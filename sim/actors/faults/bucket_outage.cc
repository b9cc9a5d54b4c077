#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class BucketOutage final : public Fault {
 public:
  using Fault::Fault;

  void Strike() override {
    tools_.Hit();
    const NodeSet machines = tools_.DrawMembers();
    for (const NodeId id : machines) bucket().SetFaults(id, io::BucketFaults{.fail_ppm = 1'000'000});
    tools_.Later(tools_.DrawFaultDuration(), [this, machines] {
      for (const NodeId id : machines) bucket().SetFaults(id, std::nullopt);
    });
  }
  void End() override { bucket().ClearFaults(); }

 private:
  io::SimBucket& bucket() { return cluster_.archive().bucket(); }
};

}  // namespace

extern const FaultKind k_bucket_outage = {
    .name = "bucket_outage",
    .group = FaultGroup::kRecurring,
    .line = "one member, some or all cannot reach the archive's bucket for a while",
    .options = {EveryMs("bucket_outage_every_ms", 120'000, 500, 4000)},
    .prepare = [](OptionDraws& /*draw*/, RunOptions& options) { options.archive = 1; },
    .make = Make<BucketOutage>,
};

}  // namespace metasrv::sim
