#include <string>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Transfer final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    NodeId via = tools_.DrawNode("via");
    const auto leader = truth_.Leader();
    if (leader && tools_.Draw("leader", 0, 9) != 0) via = *leader;
    if (!cluster_.Running(via) || world_.Paused(via)) return;
    std::string target = "/v1/ctrl/trigger_transfer_leader";
    if (tools_.Draw("anybody", 0, 2) != 0) target += "?to=" + std::to_string(tools_.DrawNode("target").value());
    cluster_.admin().Get(via, target, [this](const AdminReply& reply) {
      tools_.Hit(reply.status == 200 ? "transfer" : "transfer_refused");
    });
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
