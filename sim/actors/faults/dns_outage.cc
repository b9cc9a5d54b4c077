#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kLookupMaxMs = 3000;

class DnsOutage final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const bool is_down = tools_.Draw("is_down", 0, 1) == 0;
    tools_.Hit();
    tools_.Hit(is_down ? "dns_down" : "dns_slow");
    io::SimNames& names = cluster_.network().names();
    const Duration delay = tools_.DrawDuration("lookup", kLookupMaxMs >> tools_.Draw("halvings", 0, 6));
    const Duration span = tools_.DrawFaultDuration();
    for (const NodeId asker : tools_.DrawMembers()) {
      names.SetResolver(asker, delay, is_down);
      tools_.Later(span, [&names, asker] { names.SetResolver(asker, {}, false); });
      // Force a reconnect, because a name is looked up only for a new connection.
      cluster_.network().ResetConnection(asker, tools_.DrawNode("peer"));
    }
  }
};

}  // namespace

extern const FaultKind k_dns_outage = {
    .name = "dns_outage",
    .group = FaultGroup::kRecurring,
    .line = "the name lookups of one node, of some or of all are slow or fail for a while",
    .options = {EveryMs("dns_outage_every_ms", 200'000, 500, 4000)},
    .more_probes = {"dns_down", "dns_slow"},
    .needs_streams = true,
    .make = Make<DnsOutage>,
};

}  // namespace metasrv::sim
