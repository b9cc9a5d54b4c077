#include "consensus/core.h"
#include "peer.pb.h"
#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Forge final : public Fault {
 public:
  using Fault::Fault;
  // A node of a foreign cluster has taken over a member's address. Its message has a higher term, which a receiver that
  // accepted the message would enter.
  void Strike() override {
    const NodeId from = tools_.DrawNode("from");
    const NodeId to = tools_.DrawNode("to");
    if (from == to || !cluster_.Running(from) || world_.Paused(from) || !cluster_.Running(to)) return;
    if (options_.peer_streams != 0 && cluster_.Stopping(from)) return;  // its transport may have stopped
    tools_.Hit();
    pb::PeerMessage message;
    message.set_from(cluster_.NodeOf(from).value());
    message.set_to(cluster_.NodeOf(to).value());
    message.set_from_host(cluster_.EndpointOf(from).host);
    message.set_from_port(cluster_.EndpointOf(from).port);
    message.set_incarnation(2);
    message.set_cluster_id(kForeignClusterId);
    const Term term = cluster_.Find(to)->raft().core().hard_state().term;
    message.mutable_append_response()->set_term(term.value() + tools_.Draw("term", 1, 3));
    cluster_.transport(from).Send(cluster_.EndpointOf(to), message.SerializeAsString());
  }
};

}  // namespace

extern const FaultKind k_forge = {
    .name = "forge",
    .group = FaultGroup::kRecurring,
    .line = "a node of another cluster speaks under a member's name",
    .options = {EveryMs("forge_every_ms", 60'000, 200, 4000)},
    .make = Make<Forge>,
};

}  // namespace metasrv::sim
