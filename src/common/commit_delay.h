#pragma once

#include <array>
#include <cstdint>
#include <utility>

#include "common/time.h"

namespace metasrv {

// The leader attributes a commit that takes at least this long to a CommitDelay.
inline constexpr Duration kSlowCommit = Duration::Millis(10);

// The main cause of a slow commit's latency.
enum class CommitDelay : std::uint8_t {
  kLogWrite,  // a write to the leader's log, while the node did no other file work
  kApply,     // the state machine, which was still applying entries
  kPeer,      // the acknowledgements of the followers
  // A write to the leader's log, while the node also did the following file work:
  kDeletion,
  kAllocation,  // allocation of a log segment
  kFlush,
  kCompaction,
};

inline constexpr std::array kCommitDelayNames = {"log_write",  "apply", "peer",      "deletion",
                                                 "allocation", "flush", "compaction"};

[[nodiscard]] inline const char* ToString(CommitDelay delay) { return kCommitDelayNames.at(std::to_underlying(delay)); }

}  // namespace metasrv
