#pragma once

#include <map>

#include "common/time.h"
#include "sim/base/verdict.h"
#include "sim/checkers/invariants/node_view.h"

namespace metasrv::sim {

inline constexpr Property kRemovalsLeaveAQuorum = {
    "changes leave a quorum",
    "A leader begins to remove a voter only while it hears a majority of the voters that remain, and to promote a "
    "learner only while it hears that learner.",
    "administration.md §2.4"};

// Checks that a leader begins a membership change only while the resulting voters are reachable. For that it records
// when each leader last received a message from each member. Times are by the leader's own clock, which may have been
// frozen.
class RemovalQuorum {
 public:
  explicit RemovalQuorum(Verdict& verdict) : verdict_(verdict) {}

  // Leaders are identified by their machines, and members by their node ids.
  void OnElected(NodeId leader) { last_received_[leader].clear(); }
  // `leader` receives a message from `member`.
  void OnMessageReceived(NodeId leader, NodeId member, Instant now) { last_received_[leader][member] = now; }
  // Checks the membership that `leader` has just appended in place of `before`. A member counts as reachable if it has
  // been silent for at most `silence_max`.
  void OnChanged(const NodeView& leader, const Membership& before, Instant now, Duration silence_max);

 private:
  // Returns whether `leader` has received messages from a quorum of `membership` at `since` or later.
  [[nodiscard]] bool QuorumAnsweredSince(const NodeView& leader, const Membership& membership, Instant since);

  Verdict& verdict_;
  std::map<NodeId, std::map<NodeId, Instant>> last_received_;  // By leader, then by member.
};

}  // namespace metasrv::sim
