#pragma once

#include <deque>

#include "common/time.h"
#include "consensus/types.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kSlowDisksAreSlow = {
    "a busy disk is not slow",
    "A node calls its disk slow or stalled only after one write of its log has taken that long.",
    "docs/decisions/0012"};

// The writes to the log in one life of a node. Times are by the node's clock.
class DiskLevels {
 public:
  void OnIssued(Instant now) { pending_.push_back(now); }
  void OnDurable(Instant now);
  // The node has changed its opinion of its disk.
  void OnLevel(NodeId node, DiskLevel level, Instant now, Duration election_timeout, Verdict& verdict);

 private:
  std::deque<Instant> pending_;
  Duration longest_;  // since the disk was last called sound
};

}  // namespace metasrv::sim
