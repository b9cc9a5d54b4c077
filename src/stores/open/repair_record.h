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
  std::optional<NodeId> node;  // nullopt if the directory has no record
  ClusterId cluster;
  std::vector<Endpoint> voters;  // the addresses of the other voters
  // The numbers of the folders with corrupt data, which are kept until the node votes again.
  std::vector<std::uint64_t> corrupt_copy;
  std::vector<std::uint64_t> repaired_at;  // the wall-clock times of recent repairs, in milliseconds
  bool rejoins = false;                    // the directory replaces one that its node has discarded
  // `repaired_at` already includes the repair by the fetched state, which may not have been swapped in yet.
  bool is_fetch_counted = false;

  [[nodiscard]] bool is_refilling() const { return rejoins || !corrupt_copy.empty(); }
  // Returns the times of the repairs in the last 24 hours.
  [[nodiscard]] std::vector<std::uint64_t> RecentRepairs(WallMillis now) const;
  void CountRepair(WallMillis now);

  friend bool operator==(const RepairRecord&, const RepairRecord&) = default;
};

// Reads the record in the df_meta folder `meta`. An absent or corrupt record is returned as an empty one. Errors: kIo.
[[nodiscard]] io::Result<RepairRecord> ReadRepairRecord(io::FileSystem& files, const std::string& meta);
// Writes the record atomically and durably. Errors: kIo, kNoSpace.
[[nodiscard]] io::Result<void> WriteRepairRecord(io::FileSystem& files, const std::string& meta,
                                                 const RepairRecord& record);

}  // namespace metasrv::stores
