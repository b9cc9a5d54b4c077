#pragma once

#include "backup/archive/deletion.h"
#include "backup/writer/options.h"

namespace metasrv::archive {

// Deletes objects that no restore within the retention period needs: up to ArchiverOptions::delete_step_objects of
// `current`, and of each earlier history of its cluster. An interruption breaks no chain. True: there may be more.
// Blocks.
//
// Histories of other clusters are never touched: an empty cluster that starts by mistake must not expire the archive of
// the lost one.
[[nodiscard]] io::Result<bool> ExpireSome(io::ObjectStore& store, const HistoryId& current, WallMillis now,
                                          const ArchiverOptions& options, const ReadBack& read_back);

struct EarlyDeletion {
  FullBackup full;
  bool has_freed_space = false;  // not where a snapshot of the volume keeps the blocks
};

// For a storage that is full: deletes the oldest full backup of those histories, and the log up to the next one, even
// within the retention period. None: the storage does not report a lack of space, or that backup is the last. Blocks.
[[nodiscard]] io::Result<std::optional<EarlyDeletion>> ExpireOldest(io::ObjectStore& store, const HistoryId& current,
                                                                    const ArchiverOptions& options,
                                                                    const ReadBack& read_back);

}  // namespace metasrv::archive
