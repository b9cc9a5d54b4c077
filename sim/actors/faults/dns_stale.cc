#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class DnsStale final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId asker = tools_.DrawNode("asker");
    const NodeId meant = tools_.DrawNode("meant");
    const NodeId new_owner = tools_.DrawNode("heir");
    if (meant == asker || new_owner == meant || tools_.ReachesLimit(Limit::kStaleJoinAddress, !cluster_.Ready(asker)))
      return;
    tools_.Hit();
    io::SimNames& names = cluster_.network().names();
    const io::Actor process = cluster_.machine(asker).loop().actor();
    const std::string host = cluster_.EndpointOf(meant).host;
    names.SetStale(process, host, new_owner);
    tools_.Later(tools_.DrawFaultDuration(), [&names, process, host] { names.SetStale(process, host, std::nullopt); });
    cluster_.network().ResetConnection(asker, meant);
    tools_.ReadOverview(asker);
  }
};

}  // namespace

extern const FaultKind k_dns_stale = {
    .name = "dns_stale",
    .group = FaultGroup::kRecurring,
    .line = "a node has cached an address that has passed to another process, also of another cluster, or to itself",
    .options = {EveryMs("dns_stale_every_ms", 200'000, 100, 1500)},
    .needs_streams = true,
    .make = Make<DnsStale>,
};

}  // namespace metasrv::sim
