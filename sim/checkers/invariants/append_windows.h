#pragma once

#include <cstddef>
#include <deque>
#include <map>

#include "consensus/core.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kWindowsAreKept = {
    "a leader keeps its window", "A follower is sent at most `inflight_max` appends that it has not answered.",
    "docs/internals/consensus.md"};

// The unanswered appends of one leader in one term.
class AppendWindows {
 public:
  // `leader` sends `peer` the entries from `begin` to `end`.
  void OnSent(const RaftCore& leader, NodeId peer, LogIndex begin, LogIndex end, Verdict& verdict);
  // `peer` reports that it holds the entries before `end` in memory.
  void OnReceipt(NodeId peer, LogIndex end);

 private:
  std::map<NodeId, std::deque<LogIndex>> ends_;  // of consecutive appends
  std::map<NodeId, LogIndex> received_;
};

}  // namespace metasrv::sim
