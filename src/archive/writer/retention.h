#pragma once

#include "archive/deletion.h"
#include "archive/writer/options.h"

namespace metasrv::archive {

// Deletes objects that no restore within the retention period needs: up to ArchiverOptions::delete_step_objects from
// `current`, and as many from each earlier history of its cluster. An interruption breaks no chain. Returns true if
// there may be more to delete. Blocks.
//
// Histories of other clusters are never touched, because an empty cluster that starts by mistake must not expire the
// archive of the lost cluster.
[[nodiscard]] io::Result<bool> ExpireSome(io::ObjectStore& store, const HistoryId& current, WallMillis now,
                                          const ArchiverOptions& options, const ReadBack& read_back);

// A full backup that was deleted within the retention period because the storage was full.
struct EarlyDeletion {
  FullBackup full;
  bool has_freed_space = false;  // false if, for example, a volume snapshot still holds the blocks
};

// Frees space on a full storage: deletes the cluster's oldest full backup and the log up to the next full backup, even
// within the retention period. Returns nullopt if the storage does not report a lack of space, or if only one full
// backup is left. Blocks.
[[nodiscard]] io::Result<std::optional<EarlyDeletion>> ExpireOldest(io::ObjectStore& store, const HistoryId& current,
                                                                    const ArchiverOptions& options,
                                                                    const ReadBack& read_back);

}  // namespace metasrv::archive
