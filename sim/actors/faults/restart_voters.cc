#include <utility>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class RestartVoters final : public Fault {
 public:
  using Fault::Fault;
  // A node that is cut off from the leader keeps campaigning. The other voters must refuse it even after a restart,
  // because their last response to the leader still backs its lease. Usually clients stop writing, so that the
  // campaigner's log is not behind, and keep reading from the leader.
  void Strike() override {
    const auto leader = truth_.Leader();
    if (!leader || cluster_.ids().size() < 3) return;
    const NodeId node = *leader;
    std::vector<NodeId> others = cluster_.ids();
    std::erase(others, node);
    const NodeId campaigner = others[tools_.Draw("campaigner", 0, others.size() - 1)];
    if (tools_.Draw("writes", 0, 3) == 0) return Restart(node, campaigner);
    const auto settled = Millis(options_.election_min_ms);
    tools_.OnlyRead(node, settled + tools_.FailoverTime() * 2);
    tools_.Later(settled, [this, node, campaigner] { Restart(node, campaigner); });
  }

 private:
  void Restart(NodeId leader, NodeId campaigner) {
    std::vector<NodeId> others = cluster_.ids();
    std::erase(others, leader);
    std::erase(others, campaigner);
    tools_.CutLink(leader, campaigner, tools_.FailoverTime() * 3);
    tools_.Later(tools_.FailoverTime(), [this, leader, others = std::move(others)] {
      tools_.Hit();
      tools_.Isolate(leader, tools_.FailoverTime());
      for (const NodeId voter : others) tools_.Crash(voter, Duration::Millis(1));
    });
  }
};

}  // namespace

extern const FaultKind k_restart_voters = {
    .name = "restart_voters",
    .group = FaultGroup::kRecurring,
    .line =
        "voters restart right after they answered their leader, who is alone from then on, while another node "
        "campaigns",
    .options = {EveryMs("restart_voters_every_ms", 130'000, 800, 4000)},
    .themes = {Theme::kLeases},
    .make = Make<RestartVoters>,
};

}  // namespace metasrv::sim
