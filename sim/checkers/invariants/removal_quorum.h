#pragma once

#include <map>

#include "common/time.h"
#include "sim/checkers/invariants/node_view.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kRemovalsLeaveAQuorum = {
    "changes leave a quorum",
    "A leader begins to remove a voter only while it hears a majority of the voters that remain, and to promote a "
    "learner only while it hears that learner.",
    "administration.md §2.4"};

// Remembers when leaders heard of their members. All moments are by the leader's own clock, which may have been frozen.
class RemovalQuorum {
 public:
  explicit RemovalQuorum(Verdict& verdict) : verdict_(verdict) {}

  // Leaders are named by their machines, members by their node ids.
  void OnElected(NodeId leader) { heard_[leader].clear(); }
  // `leader` handles a message of `member`.
  void OnHeard(NodeId leader, NodeId member, Instant now) { heard_[leader][member] = now; }
  // `leader` has heard a quorum of `membership` at `since` or later.
  [[nodiscard]] bool HasHeard(const NodeView& leader, const Membership& membership, Instant since);
  // `leader` has appended a membership to its log, where `before` was in effect. `silence_max`: for which a member
  // still counts as reachable.
  void OnChanged(const NodeView& leader, const Membership& before, Instant now, Duration silence_max);

 private:
  Verdict& verdict_;
  std::map<NodeId, std::map<NodeId, Instant>> heard_;  // by the leader
};

}  // namespace metasrv::sim
