#pragma once

#include <cstdint>

#include "common/ids.h"
#include "common/time.h"
#include "log.pb.h"
#include "sm/overlay.h"

// A cluster that starts from a backup raises its seq before its first write (docs/decisions/0054). The original may
// have issued seqs since the backup, and Databend names a table's directory in its bucket after one.
namespace metasrv::sm {

// The greatest seq that a raise or a bump may reach. The seqs of all later writes then fit into a signed integer.
inline constexpr std::uint64_t kRaisedSeqMax = std::uint64_t{1} << 62U;

// Returns the command that raises `last_seq` at the log time `now`: to that time in microseconds, which no cluster
// outruns. A seq that is already ahead of the clock grows by more than 10^12 instead, and by more the later it is.
[[nodiscard]] pb::Command SeqRaise(Seq last_seq, WallMillis now);

// Applies the command of the log entry `entry`, and returns the state's new record of its import.
[[nodiscard]] pb::Import RunSeqRaise(Overlay& state, const LogId& entry, std::uint64_t floor);

}  // namespace metasrv::sm
