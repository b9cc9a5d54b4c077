#pragma once

#include <optional>
#include <string>

#include "common/remedy.h"
#include "io/real/data_dir.h"
#include "stores/repair_record.h"

// What becomes of a data directory whose stores are corrupt (docs/decisions/0045). Every call blocks.
namespace metasrv::stores {

// For a process that has met corruption and is about to exit: tells the next start to refill the directory, if other
// voters can help. Thread-safe.
[[nodiscard]] Remedy NoteDamage(io::FileSystem& files, const std::string& raft_dir, const std::string& damage);

// What NoteDamage has left in a df_meta. Errors: kIo.
[[nodiscard]] io::Result<std::optional<std::string>> ReadDamage(io::FileSystem& files, const std::string& meta);

// Keeps the data beside an empty directory, which gets `record` with this repair. Atomic. Returns that record.
// Requires: the stores are closed, and `record` has a node. Errors: kCorrupt with the remedy, if the node must not or
// cannot refill the directory; kIo, kNoSpace.
[[nodiscard]] io::Result<RepairRecord> SetAside(io::DataDir& directory, const std::string& raft_dir,
                                                RepairRecord record, const std::string& damage, WallMillis now);

}  // namespace metasrv::stores
