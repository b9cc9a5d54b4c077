#pragma once

#include <cstdint>

#include "common/ids.h"
#include "common/time.h"
#include "log.pb.h"
#include "sm/overlay.h"

// A cluster that knows that it continues older data raises its seq (docs/decisions/0054). The lost writes have issued
// seqs, and Databend names a table's directory in its bucket after one.
namespace metasrv::sm {

// The greatest seq that a raise or a bump may reach. The seqs of all later writes then fit into a signed integer.
inline constexpr std::uint64_t kRaisedSeqMax = std::uint64_t{1} << 62U;

// Returns the command that raises the seq above `used`: to `now` in microseconds, which no cluster outruns, plus the
// least positive multiple of 10^14 that this needs.
[[nodiscard]] pb::Command SeqRaise(Seq used, WallMillis now);

// Applies the command of the log entry `entry`, and returns the state's new record of its import.
[[nodiscard]] pb::Import RunSeqRaise(Overlay& state, const LogId& entry, std::uint64_t floor);

}  // namespace metasrv::sm
