#include <optional>

#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Transfer final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    NodeId via = tools_.DrawNode("via");
    const auto leader = cluster_.Leader();
    if (leader && tools_.Draw("leader", 0, 9) != 0) via = *leader;
    if (!cluster_.Running(via) || world_.Paused(via)) return;
    const std::optional<NodeId> to =
        tools_.Draw("anybody", 0, 2) == 0 ? std::nullopt : std::optional(tools_.DrawNode("target"));
    const node::TransferReply reply = cluster_.Find(via)->TransferLeadership(to);
    tools_.Hit(reply.status == node::TransferStatus::kStarted ? "transfer" : "transfer_refused");
  }
};

}  // namespace

extern const FaultKind k_transfer = {
    .name = "transfer",
    .group = FaultGroup::kOperators,
    .line = "somebody asks for a transfer of leadership to anybody: dead, cut off, learning or behind",
    .options = {EveryMs("transfer_every_ms", 300'000, 200, 3000)},
    .more_probes = {"transfer_refused"},
    .themes = {Theme::kLeaderships},
    .make = Make<Transfer>,
};

}  // namespace metasrv::sim
