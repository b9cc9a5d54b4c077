#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class BadRead final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const auto leader = truth_.Leader();
    if (!leader || cluster_.Find(*leader)->raft().membership().Voters().size() != 1) return;
    tools_.Hit();
    cluster_.storage(*leader).MisreadOnce();
    tools_.TakeDown(*leader);
  }
};

}  // namespace

extern const FaultKind k_bad_read = {
    .name = "bad_read",
    .group = FaultGroup::kRecurring,
    .line =
        "a sole voter takes one bad read for corruption, notes that and aborts; it starts again on its intact files",
    .options = {EveryMs("bad_read_every_ms", 200'000, 300, 3000)},
    .make = Make<BadRead>,
};

}  // namespace metasrv::sim
