#include <algorithm>
#include <utility>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class Churn final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    if (cluster_.nodes().size() < 2) return;  // A single node cannot shrink or grow.
    for (std::uint64_t left = tools_.Draw("count", 1, 2); left > 0; --left) {
      const std::vector<NodeId> members = Members();
      if (members.size() == 1 && !grows_) {
        grows_ = true;
        tools_.Hit("churn_to_one");
      }
      if (grows_) {
        Grow();
      } else {
        Shrink(members);
      }
    }
  }

 private:
  [[nodiscard]] std::vector<NodeId> Members() const {
    std::vector<NodeId> members = roster_.Members();
    std::erase_if(members,
                  [&](NodeId id) { return roster_.Leaving(id) || !truth_.EverJoined(id) || cluster_.LearnsOnly(id); });
    return members;
  }

  // The drawn node may be the leader, which refuses to remove itself. A later strike then draws again.
  void Shrink(const std::vector<NodeId>& members) {
    if (members.size() < 2) return;
    const NodeId leaving = members[tools_.Draw("leaving", 0, members.size() - 1)];
    const NodeId via = members[tools_.Draw("via", 0, members.size() - 1)];
    if (!tools_.MayLeave(leaving) || !cluster_.Running(via)) return;
    tools_.Hit();
    operator_.Leave(leaving, via);
  }

  void Grow() {
    const auto& ids = cluster_.nodes();
    if (std::ranges::none_of(ids, [&](NodeId id) { return roster_.Leaving(id); })) {
      grows_ = false;
      return tools_.Hit("churn_to_all");
    }
    const auto back = std::ranges::find_if(ids, [&](NodeId id) { return roster_.Left(id); });
    if (back != ids.end()) operator_.Rejoin(*back);
  }

  bool grows_ = false;
};

}  // namespace

extern const FaultKind k_churn = {
    .name = "churn",
    .group = FaultGroup::kOperators,
    .line = "somebody shrinks the cluster to one member and grows it to all again, one or two nodes at a time",
    .options = {EveryMs("churn_every_ms", 120'000, 150, 1200)},
    .more_probes = {"churn_to_one", "churn_to_all"},
    .themes = {Theme::kMemberships},
    .make = Make<Churn>,
};

}  // namespace metasrv::sim
