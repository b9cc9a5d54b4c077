#pragma once

#include <deque>

#include "common/time.h"
#include "consensus/types.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kSlowDisksAreSlow = {
    "a busy disk is not slow",
    "A node calls its disk slow or stalled only after one write of its log has taken that long.",
    "docs/decisions/0012"};

// Checks that a node calls its disk slow or stalled only after a log write has really taken that long. One object
// covers one process. Times are by the node's clock.
class DiskLevels {
 public:
  void OnIssued(Instant now) { pending_.push_back(now); }
  void OnDurable(Instant now);
  // The node now rates its disk as `level`.
  void OnLevel(NodeId node, DiskLevel level, Instant now, Duration election_timeout, Verdict& verdict);

 private:
  std::deque<Instant> pending_;  // When each write that is not yet durable was issued.
  Duration longest_;             // The longest write since the node last rated its disk as healthy.
};

}  // namespace metasrv::sim
