#pragma once

#include <cstddef>
#include <deque>
#include <map>

#include "consensus/core.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kWindowsAreKept = {
    "a leader keeps its window", "A follower is sent at most `inflight_max` appends that it has not answered.",
    "docs/internals/consensus.md"};

// Checks flow control: it tracks the unacknowledged appends of one leader in one term, which must not exceed
// `inflight_max` for any follower.
class AppendWindows {
 public:
  // `leader` sends `peer` the entries in [begin, end).
  void OnSent(const RaftCore& leader, NodeId peer, LogIndex begin, LogIndex end, Verdict& verdict);
  // `peer` reports that it holds the entries before `end` in memory.
  void OnReceipt(NodeId peer, LogIndex end);

 private:
  std::map<NodeId, std::deque<LogIndex>> ends_;  // For each peer, the end indexes of the appends in flight.
  std::map<NodeId, LogIndex> received_;          // For each peer, the highest end index of OnReceipt.
};

}  // namespace metasrv::sim
