#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/node.h"
#include "sim/base/verdict.h"
#include "sim/checkers/seq_reuse.h"
#include "sim/storage/disk_image.h"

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

// A cluster as an operator finds or makes it: the members' disks, and what is known of them.
struct Restored {
  std::map<NodeId, DiskImage> disks;
  std::optional<LogId> applied;     // what the state stands for, which is the same on all
  std::vector<LeaderId> committed;  // of the entries that a leader is known to have committed, by index
  Membership membership;
  LogIndex import_point;                    // of the membership that an import has appended; 0: there is none
  std::optional<IssuedSeqs> original = {};  // as far as known; nullopt if the disks come from no backup
};

// The lines of a backup of `node`.
[[nodiscard]] std::vector<std::string> ExportLines(const node::Node& node);

// Judges a backup against the history of the cluster that it was taken of, and by itself.
void JudgeBackup(const std::vector<std::string>& lines, History& history, Verdict& verdict);

// Makes a new cluster of `count` members, from `first` on, of a backup that was judged.
[[nodiscard]] Restored Restore(const std::vector<std::string>& lines, NodeId first, std::uint64_t count);

[[nodiscard]] Restored Restore(const std::vector<std::string>& lines, const std::map<NodeId, Endpoint>& members);

// What is known of the disks that one import with --initial-cluster has made, or of one that a plain import has.
[[nodiscard]] Restored NewClusterOn(std::map<NodeId, DiskImage> disks);
[[nodiscard]] Restored OldMemberOn(NodeId node, DiskImage disk);

}  // namespace metasrv::sim
