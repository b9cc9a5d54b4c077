#pragma once

#include <cstdint>
#include <map>

#include "sim/checkers/verdict.h"
#include "sim/storage/disk_image.h"

namespace metasrv::sim {

inline constexpr Property kRestoreKeepsState = {
    "a restore has the backup's state and the new members",
    "A restored directory has applied the backup's whole log, and has only the members that the command names. "
    "Its seq is higher by --bump-seq.",
    "export-format.md §12"};

// Its log has commands that its state lacks.
[[nodiscard]] bool IsStateBehind(const DiskImage& backup);

// Compares `restored` with what the model makes of `backup`, which is a plain import of the same file.
void CheckRestored(const DiskImage& restored, const DiskImage& backup, const std::map<NodeId, Endpoint>& members,
                   std::uint64_t seq_bump, Verdict& verdict);

}  // namespace metasrv::sim
