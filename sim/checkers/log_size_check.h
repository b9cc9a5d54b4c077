#pragma once

#include <cstdint>
#include <optional>

#include "common/ids.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kLogIsBounded = {
    "the log is bounded",
    "A node at rest has fewer unflushed entries than `snapshot_logs_since_last`, and keeps at most "
    "`max_applied_log_to_keep` flushed ones that no peer and no archive needs.",
    "docs/decisions/0021"};

struct LogExtent {
  LogIndex begin;
  LogIndex flushed_end;
  LogIndex applied_end;
};

// None: another rule may keep more.
struct LogBounds {
  std::optional<std::uint64_t> flush_at;
  std::optional<std::uint64_t> flushed_max;
};

void CheckLogSize(NodeId node, const LogExtent& log, const LogBounds& bounds, Verdict& verdict);

}  // namespace metasrv::sim
