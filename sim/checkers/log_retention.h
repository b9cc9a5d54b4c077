#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "common/ids.h"
#include "common/time.h"
#include "common/trace.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kLogIsKept = {
    "a purge keeps what peers need",
    "While its disk and its byte limits have room, a node keeps `max_applied_log_to_keep` entries, those that an "
    "answering follower lacks, and those behind a snapshot that it has just delivered.",
    "docs/decisions/0021"};

// The purges of one process.
class LogRetention {
 public:
  // What a node has and knows when it purges. None: a byte limit may cut that part.
  struct Needs {
    LogIndex applied_end;
    std::optional<std::uint64_t> applied_to_keep = {};
    std::optional<LogIndex> first_missing = {};  // of the followers that answer
  };

  // The log behind a delivered snapshot must stay for `grace`. `verdict` outlives this.
  LogRetention(NodeId node, Duration grace, Verdict& verdict) : node_(node), grace_(grace), verdict_(verdict) {}

  // Times are by the node's clock.
  void OnTrace(const TraceEvent& event, Instant now);
  // The log begins at `begin` from now on. Requires: the disk has always had room.
  void OnPurge(LogIndex begin, const Needs& needs, Instant now) const;

 private:
  const NodeId node_;
  const Duration grace_;
  Verdict& verdict_;
  std::set<NodeId> receivers_;
  LogIndex snapshot_end_;  // of the last transfer
  std::optional<Instant> delivered_at_;
};

}  // namespace metasrv::sim
