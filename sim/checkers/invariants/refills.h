#pragma once

#include <map>
#include <optional>

#include "common/trace.h"
#include "consensus/core.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kSnapshotQueueMoves = {"a leader sends the snapshots that it owes",
                                                 "While members wait for a snapshot, one of them is being sent one.",
                                                 "docs/decisions/0017"};

inline constexpr Property kSnapshotIsProgress = {
    "a long snapshot does not fail a join", "A leader does not give up a learner that answers during its snapshot.",
    "docs/decisions/0014"};

// The members that one leader fills with snapshots in one term. Times are by the leader's clock.
class Refills {
 public:
  // At least once per heartbeat interval.
  void Look(const RaftCore& leader, Instant now, Verdict& verdict);
  void OnTrace(const RaftCore& leader, const TraceEvent& event, Instant now, Verdict& verdict);

 private:
  std::optional<NodeId> receiver_;
  std::optional<Instant> idle_since_;
  std::map<NodeId, Instant> answered_at_;  // the members whose snapshot is not delivered yet
};

}  // namespace metasrv::sim
