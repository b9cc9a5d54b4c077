#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kCount = {"dns_several", "wrong addresses", Sometimes(100'000, 1, 3)};

class DnsSeveral final : public Fault {
 public:
  using Fault::Fault;
  void Start() override {
    for (std::uint64_t count = tools_.Rate(); count > 0; --count) {
      const NodeId meant = tools_.DrawNode("meant");
      const NodeId other = tools_.DrawNode("other");
      if (other == meant) continue;
      tools_.Hit();
      cluster_.network().names().AddAddress(cluster_.EndpointOf(meant).host, other);
      for (const NodeId asker : cluster_.ids()) cluster_.network().ResetConnection(asker, meant);
    }
  }
};

}  // namespace

extern const FaultKind k_dns_several = {
    .name = "dns_several",
    .group = FaultGroup::kInFlight,
    .line = "the name of a node yields the address of another node first; this outlasts the faults",
    .options = {kCount},
    .needs_streams = true,
    .make = Make<DnsSeveral>,
};

}  // namespace metasrv::sim
