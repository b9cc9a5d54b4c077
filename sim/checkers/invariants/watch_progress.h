#pragma once

#include <cstdint>

#include "common/ids.h"
#include "common/time.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kWatchBeginsCurrent = {
    "a watch begins at a confirmed read",
    "A watch and its initial flush cover every entry that any node had applied when the watch was requested.",
    "docs/decisions/0023"};
inline constexpr Property kWatchProgresses = {
    "a watch progresses or ends", "A node ends its watches when it has lacked a leader or an applied entry for long.",
    "docs/decisions/0023"};
inline constexpr Property kWatchEndIsNeeded = {
    "no watch ends needlessly", "A member ends a watch for lack of a leader only after ten election timeouts.",
    "docs/decisions/0023"};

// Follows one watch from its request on. It counts polls, not time, because a paused process can end nothing.
class WatchProgress {
 public:
  static constexpr std::int64_t kPollsPerElection = 8;

  struct Timeouts {
    Duration election;  // the longest
    Duration leader_wait;
    Duration write;
    std::int64_t spread = 1;  // `election` is the longest among the nodes, and so many times the shortest
  };
  // What a poll finds.
  struct Sight {
    bool has_leader = false;
    LogIndex applied_end;  // of the node
    LogIndex visible_end;  // of any node
  };

  // `visible_end`: as in Sight, at the request.
  WatchProgress(NodeId node, LogIndex visible_end, const Timeouts& timeouts, Verdict& verdict)
      : node_(node), timeouts_(timeouts), verdict_(verdict), due_end_(visible_end) {}

  // Moments are by the node's clock.
  void OnBegun(LogIndex start, Instant now);
  void OnPoll(const Sight& sight);
  void OnEndedAsOutOfTouch(bool is_member, Instant now);

 private:
  const NodeId node_;
  const Timeouts timeouts_;
  Verdict& verdict_;
  LogIndex due_end_;  // that the node has to reach next
  Instant begun_at_;
  std::int64_t stale_polls_ = 0;
};

}  // namespace metasrv::sim
