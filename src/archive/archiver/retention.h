#pragma once

#include <functional>

#include "archive/archiver/options.h"
#include "archive/bucket.h"

namespace metasrv::archive {

// Fails unless the backup is sound. Both functions ask it about the newest full backup before they delete an older one.
using CheckFull = std::function<io::Result<void>(const FullBackup& full)>;

// Deletes objects that no restore within the retention period needs: up to ArchiverOptions::delete_step_objects of
// `current`, and of each earlier history of its cluster. An interruption breaks no chain. True: there may be more.
// Blocks.
//
// Histories of other clusters are never touched: an empty cluster that starts by mistake must not expire the archive of
// the lost one.
[[nodiscard]] io::Result<bool> ExpireSome(io::ObjectStore& store, const HistoryId& current, WallMillis now,
                                          const ArchiverOptions& options, const CheckFull& check);

// For a storage that is full: deletes the oldest full backup of those histories, and the log up to the next one, even
// within the retention period. Returns it; none if it is the last one, which stays. Blocks.
[[nodiscard]] io::Result<std::optional<FullBackup>> ExpireOldest(io::ObjectStore& store, const HistoryId& current,
                                                                 const CheckFull& check);

}  // namespace metasrv::archive
