#pragma once

#include <cstdint>

#include "common/ids.h"
#include "common/time.h"
#include "sim/base/verdict.h"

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

// Checks that one watch begins at an up-to-date state, that its node ends it after staying behind or without a leader
// for long, and not too early. It counts polls and not elapsed time, because a paused process cannot end a watch.
class WatchProgress {
 public:
  static constexpr std::int64_t kPollsPerElection = 8;

  struct Timeouts {
    Duration election;  // The longest election timeout of any node.
    Duration leader_wait;
    Duration write;
    std::int64_t spread = 1;  // The ratio between the election timeouts of the slowest and the fastest node.
  };
  // The state of the watch's node at one poll.
  struct PollResult {
    bool has_leader = false;
    LogIndex applied_end;  // The entries that this node has applied.
    LogIndex visible_end;  // The committed entries that any node has applied.
  };

  // `visible_end` is the number of committed entries that any node had applied when the watch was requested.
  WatchProgress(NodeId node, LogIndex visible_end, const Timeouts& timeouts, Verdict& verdict)
      : node_(node), timeouts_(timeouts), verdict_(verdict), due_end_(visible_end) {}

  // The watch begins after `start` entries. All times are by the node's clock.
  void OnBegun(LogIndex start, Instant now);
  void OnPoll(const PollResult& observed);
  // The node has ended the watch because no leader confirms its reads.
  void OnEndedAsOutOfTouch(bool is_member, Instant now);

 private:
  const NodeId node_;
  const Timeouts timeouts_;
  Verdict& verdict_;
  LogIndex due_end_;  // The applied end that the node has to reach next.
  Instant begun_at_;
  std::int64_t stale_polls_ = 0;  // Consecutive polls that found the node behind or without a leader.
};

}  // namespace metasrv::sim
