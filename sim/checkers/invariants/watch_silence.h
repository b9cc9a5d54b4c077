#pragma once

#include <cstdint>

#include "common/ids.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kWatchNeedsLeader = {
    "a watch does not go stale",
    "A node ends its watches when it has had no leader for ten election timeouts, and never for that reason while it "
    "has one.",
    "docs/decisions/0023"};

// Follows one open watch. It counts polls, not time, because a paused process can end nothing.
class WatchSilence {
 public:
  static constexpr std::int64_t kPollsPerElection = 8;

  WatchSilence(NodeId node, Verdict& verdict) : node_(node), verdict_(verdict) {}

  void OnPoll(bool has_leader);
  void OnEndedAsOutOfTouch(bool has_leader);

 private:
  const NodeId node_;
  Verdict& verdict_;
  std::int64_t silent_polls_ = 0;
};

}  // namespace metasrv::sim
