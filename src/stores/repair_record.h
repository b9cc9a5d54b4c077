#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/ids.h"
#include "common/time.h"
#include "io/file_system.h"

namespace metasrv::stores {

// What a node needs to refill its directory when it can read neither its log nor its state (docs/decisions/0045). It
// is only a hint: the leader decides whether the node is a member.
struct RepairRecord {
  std::optional<NodeId> node;  // none: the directory has no record
  ClusterId cluster;
  std::vector<Endpoint> voters;            // the other ones
  std::vector<std::uint64_t> damaged;      // the numbers of the data that is kept until the node votes again
  std::vector<std::uint64_t> repaired_at;  // wall times in milliseconds
  bool rejoins = false;                    // the directory replaces one that its node has discarded
  bool is_counted = false;                 // `repaired_at` has the fetched state, which may not be in place yet

  [[nodiscard]] bool is_refilling() const { return rejoins || !damaged.empty(); }
  // The repairs of the last 24 hours.
  [[nodiscard]] std::vector<std::uint64_t> RecentRepairs(WallMillis now) const;
  void CountRepair(WallMillis now);

  friend bool operator==(const RepairRecord&, const RepairRecord&) = default;
};

// `meta`: a df_meta. An absent or corrupt record is an empty one. Errors: kIo.
[[nodiscard]] io::Result<RepairRecord> ReadRepairRecord(io::FileSystem& files, const std::string& meta);
// Atomic and durable. Errors: kIo, kNoSpace.
[[nodiscard]] io::Result<void> WriteRepairRecord(io::FileSystem& files, const std::string& meta,
                                                 const RepairRecord& record);

}  // namespace metasrv::stores
