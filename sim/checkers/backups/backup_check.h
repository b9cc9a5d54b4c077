#pragma once

#include <string>
#include <vector>

#include "sim/base/verdict.h"

namespace metasrv::sim {

class History;

inline constexpr Property kBackupIsHistory = {
    "a backup is the history's state",
    "The records of a backup are exactly those of the shared history at the backup's applied index.",
    "export-format.md §10.2"};
inline constexpr Property kBackupIsSound = {"backups do not contradict themselves",
                                            "`verify` finds nothing wrong with a backup that a node gives.",
                                            "docs/recover/restore.md"};
inline constexpr Property kBackupIsFixedPoint = {
    "backups survive", "Importing a backup and exporting it again gives the same bytes.", "export-format.md §9"};

// Checks a backup by itself, and against the history of the cluster that it was taken of.
void CheckBackup(const std::vector<std::string>& lines, History& history, Verdict& verdict);

}  // namespace metasrv::sim
