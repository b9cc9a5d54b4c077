#pragma once

#include <cstdint>
#include <map>

#include "sim/checkers/verdict.h"
#include "sim/storage/disk_image.h"

namespace metasrv::sim {

inline constexpr Property kRestoreKeepsState = {
    "a restore has the backup's state and the new members",
    "A restored directory has the records of the backup and only the members that the command names. "
    "With --bump-seq it has also applied the backup's whole log, and its seq is that much higher.",
    "export-format.md §12"};

// Compares `restored` with what the model makes of `backup`, which is a plain import of the same file.
void CheckRestored(const DiskImage& restored, const DiskImage& backup, const std::map<NodeId, Endpoint>& members,
                   std::uint64_t seq_bump, Verdict& verdict);

}  // namespace metasrv::sim
