#pragma once

#include <array>
#include <cstdint>
#include <utility>

#include "common/time.h"

namespace metasrv {

// A commit that takes this long on the leader is attributed to a cause.
inline constexpr Duration kSlowCommit = Duration::Millis(10);

// What a commit has mostly waited for.
enum class CommitDelay : std::uint8_t {
  kLogWrite,  // the leader's log, while the node did no other file work
  kApply,
  kPeer,
  // The leader's log, while the node also did this:
  kDeletion,
  kAllocation,  // of a log segment
  kFlush,
  kCompaction,
};

inline constexpr std::array kCommitDelayNames = {"log_write",  "apply", "peer",      "deletion",
                                                 "allocation", "flush", "compaction"};

[[nodiscard]] inline const char* ToString(CommitDelay delay) { return kCommitDelayNames.at(std::to_underlying(delay)); }

}  // namespace metasrv
