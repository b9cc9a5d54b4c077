#pragma once

#include <optional>
#include <string>

#include "common/remedy.h"
#include "sm/epochs.h"
#include "stores/backend.h"
#include "stores/repair_record.h"

// What becomes of a data directory whose stores are corrupt (docs/decisions/0045). Every call blocks.
namespace metasrv::stores {

// For a process that has met corruption and is about to exit: tells the next start not to trust the state, if other
// voters can help. Thread-safe.
[[nodiscard]] Remedy NoteDamage(io::FileSystem& files, const std::string& raft_dir, const std::string& damage);

// What NoteDamage has left in a df_meta. Errors: kIo.
[[nodiscard]] io::Result<std::optional<std::string>> ReadDamage(io::FileSystem& files, const std::string& meta);

// Errors: kCorrupt with the remedy, if the node must not repair `damage`.
[[nodiscard]] io::Result<void> MayRepair(const RepairRecord& record, const std::string& raft_dir,
                                         const std::string& damage, WallMillis now);

// Whether a log with `epochs` has everything that is readable in the corrupt df_meta `meta`. Errors: kIo; kCorrupt if
// nothing tells how far that data reaches.
[[nodiscard]] io::Result<bool> IsCoveredBy(const sm::Epochs& epochs, const Backend& backend, const std::string& meta);

}  // namespace metasrv::stores
