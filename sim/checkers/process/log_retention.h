#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "common/ids.h"
#include "common/time.h"
#include "common/trace.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kLogIsKept = {
    "a purge keeps what peers need",
    "While its disk and its byte limits have room, a node keeps `max_applied_log_to_keep` entries, those that an "
    "answering follower lacks, and those behind a snapshot that it has just delivered.",
    "docs/decisions/0021"};

// Checks that the log purges of one process keep the entries that peers may still need.
class LogRetention {
 public:
  // What a purge must keep. A field is nullopt if a byte limit of the run allows the node to purge those entries
  // anyway.
  struct Needs {
    LogIndex applied_end;
    std::optional<std::uint64_t> applied_to_keep = {};  // The number of applied entries that must stay.
    std::optional<LogIndex> first_missing = {};         // The first entry that a responsive follower lacks.
  };

  // The entries after a delivered snapshot must stay for `grace`. `verdict` must outlive this object.
  LogRetention(NodeId node, Duration grace, Verdict& verdict) : node_(node), grace_(grace), verdict_(verdict) {}

  // `now` is by the node's clock, here and in OnPurge.
  void OnTrace(const TraceEvent& event, Instant now);
  // Checks a purge of the entries before `begin`. Requires: the disk has never been short of free space.
  void OnPurge(LogIndex begin, const Needs& needs, Instant now) const;

 private:
  const NodeId node_;
  const Duration grace_;
  Verdict& verdict_;
  std::set<NodeId> receivers_;           // All peers to which this process has begun to send a snapshot.
  LogIndex snapshot_end_;                // The exclusive end index of the last snapshot sent.
  std::optional<Instant> delivered_at_;  // When the peer confirmed that snapshot.
};

}  // namespace metasrv::sim
