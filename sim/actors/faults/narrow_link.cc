#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kNarrowLinkRate = {"narrow_link_bytes", "that each link to the node carries in a second",
                                         SometimesWide(1'000'000, 3'000, 100'000), 20'000};

class NarrowLink final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    tools_.Hit();
    Limit(node, options_.faults[kNarrowLinkRate]);
    tools_.Later(tools_.DrawFaultDuration() * 2, [this, node] { Limit(node, 0); });
  }

 private:
  void Limit(NodeId node, std::uint64_t bytes_per_second) {
    for (const NodeId from : Without(cluster_.ids(), node))
      cluster_.network().NarrowOneWay(from, node, bytes_per_second);
  }
};

}  // namespace

extern const FaultKind k_narrow_link = {
    .name = "narrow_link",
    .group = FaultGroup::kRecurring,
    .line = "the links to a node carry few bytes for a while, so that messages queue",
    .options = {EveryMs("narrow_link_every_ms", 150'000, 500, 3000), kNarrowLinkRate},
    .themes = {Theme::kSnapshots},
    .make = Make<NarrowLink>,
};

}  // namespace metasrv::sim
