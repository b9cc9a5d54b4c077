#pragma once

#include "common/ids.h"
#include "common/time.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kWatchBeginsCurrent = {
    "a watch begins at a confirmed read",
    "A watch and its initial flush cover every entry that any node had applied when the watch was requested.",
    "docs/decisions/0023"};
inline constexpr Property kWatchEndIsNeeded = {
    "no watch ends needlessly", "A member ends a watch for lack of a leader only after ten election timeouts.",
    "docs/decisions/0023"};

// Checks that one watch begins at an up-to-date state, and that its node does not end it too early. All times are by
// the node's clock.
class WatchSpan {
 public:
  // `visible_end` is the number of committed entries that any node had applied when the watch was requested.
  // `election_timeout` is that of the fastest node.
  WatchSpan(NodeId node, LogIndex visible_end, Duration election_timeout, Verdict& verdict)
      : node_(node), visible_end_(visible_end), election_timeout_(election_timeout), verdict_(verdict) {}

  // The watch begins after `start` entries.
  void OnBegun(LogIndex start, Instant now);
  // The node has ended the watch because no leader confirms its reads.
  void OnEndedAsOutOfTouch(bool is_member, Instant now);

 private:
  const NodeId node_;
  const LogIndex visible_end_;
  const Duration election_timeout_;
  Verdict& verdict_;
  Instant begun_at_;
};

}  // namespace metasrv::sim
