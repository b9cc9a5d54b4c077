#include "sim/checkers/invariants/removal_quorum.h"

#include "sim/model/fault_model.h"

namespace metasrv::sim {

bool RemovalQuorum::QuorumAnsweredSince(const NodeView& leader, const Membership& membership, Instant since) {
  const std::map<NodeId, Instant>& received = last_received_[leader.machine];
  return IsQuorum(membership, [&](NodeId id) {
    const auto found = received.find(id);
    return id == leader.id || (found != received.end() && found->second >= since);
  });
}

void RemovalQuorum::OnChanged(const NodeView& leader, const Membership& before, Instant now, Duration silence_max) {
  const Membership& next = *leader.membership;
  if (before.IsJoint() || !next.IsJoint()) return;
  const bool removes = next.configs.back().size() < next.configs.front().size();
  NodeSet needed = next.configs.back();
  if (!removes) std::erase_if(needed, [&before](NodeId id) { return before.IsVoter(id); });
  if (QuorumAnsweredSince(leader, UniformMembership(needed), now - silence_max)) return;
  verdict_.Broken(kRemovalsLeaveAQuorum, Name(leader.id) + " begins " + metasrv::ToString(next));
}

}  // namespace metasrv::sim
