#include "sim/invariants/removal_quorum.h"

#include "consensus/quorum.h"

namespace metasrv::sim {

void RemovalQuorum::OnChanged(const NodeView& leader, const Membership& before, Instant now, Duration silence_max) {
  const Membership& next = *leader.membership;
  const bool removes = !before.IsJoint() && next.IsJoint() && next.configs.back().size() < next.configs.front().size();
  if (!removes) return;
  const std::map<NodeId, Instant>& heard = heard_[leader.id];
  const auto is_heard = [&](NodeId id) {
    const auto found = heard.find(id);
    return id == leader.id || (found != heard.end() && found->second + silence_max >= now);
  };
  if (HasQuorum(UniformMembership(next.configs.back()), is_heard)) return;
  verdict_.Broken(kRemovalsLeaveAQuorum, Name(leader.id) + " begins " + metasrv::ToString(next));
}

}  // namespace metasrv::sim
