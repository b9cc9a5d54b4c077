#include <algorithm>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kNodes = {"neighbour_nodes", "of the other cluster, at most", Sometimes(80'000, 2, 3)};
constexpr Duration kFormingPoll = Duration::Millis(50);
constexpr std::uint64_t kStaleEveryMs = 100;

class Neighbour final : public Fault {
 public:
  using Fault::Fault;
  void Start() override {
    tools_.Hit();
    const NodeId first = cluster_.AddNeighbour(cluster_.nodes().front(), std::nullopt);
    operator_.SetJoinGroup({first});
    cluster_.Start(first);
    GrowWhenReady(first);
  }

 private:
  void GrowWhenReady(NodeId first) {
    if (!cluster_.Ready(first)) return tools_.Later(kFormingPoll, [this, first] { GrowWhenReady(first); });
    NodeSet machines = {first};
    for (std::size_t i = 1; i < std::min<std::size_t>(tools_.Rate(), cluster_.nodes().size()); ++i) {
      machines.push_back(cluster_.AddNeighbour(cluster_.nodes()[i], first));
    }
    operator_.SetJoinGroup(machines);
    for (const NodeId machine : machines) cluster_.Start(machine);
  }
};

}  // namespace

extern const FaultKind k_neighbour = {
    .name = "neighbour",
    .group = FaultGroup::kOperators,
    .line =
        "an unrelated cluster with the same node ids, secret and bucket forms in the same network, and stale addresses "
        "lead from each into the other",
    .options = {kNodes},
    .needs_streams = true,
    .prepare = [](OptionDraws& /*draw*/, RunOptions& o) { o.faults.Set("dns_stale_every_ms", kStaleEveryMs); },
    .make = Make<Neighbour>,
};

}  // namespace metasrv::sim
