#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/node.h"
#include "sim/model/issued_seqs.h"
#include "sim/storage/disk_image.h"

namespace metasrv::sim {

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

// Makes a new cluster of `count` members, from `first` on, of a backup that was checked.
[[nodiscard]] Restored Restore(const std::vector<std::string>& lines, NodeId first, std::uint64_t count);

[[nodiscard]] Restored Restore(const std::vector<std::string>& lines, const std::map<NodeId, Endpoint>& members);

// What is known of the disks that one import with --initial-cluster has made, or of one that a plain import has.
[[nodiscard]] Restored NewClusterOn(std::map<NodeId, DiskImage> disks);
[[nodiscard]] Restored OldMemberOn(NodeId node, DiskImage disk);

}  // namespace metasrv::sim
