#pragma once

#include <cstdint>
#include <map>

#include "sim/base/verdict.h"
#include "sim/storage/disk_image.h"

namespace metasrv::sim {

inline constexpr Property kRestoreKeepsState = {
    "a restore has the backup's state and the new members",
    "A restored directory has applied the backup's whole log, and has only the members that the command names. "
    "Its seq is higher by --bump-seq.",
    "export-format.md §12"};

// Returns whether the log of `backup` has commands that its state has not applied.
[[nodiscard]] bool IsStateBehind(const DiskImage& backup);

// Checks that `restored` has the state that the model gets by applying the whole log of `backup`, and exactly the given
// `members`. `backup` is a plain import of the file that was restored.
void CheckRestored(const DiskImage& restored, const DiskImage& backup, const std::map<NodeId, Endpoint>& members,
                   std::uint64_t seq_bump, Verdict& verdict);

}  // namespace metasrv::sim
