#pragma once

#include "archive/archiver/options.h"
#include "archive/bucket.h"

namespace metasrv::archive {

// Deletes up to ArchiverOptions::delete_step_objects objects that no restore within the retention period needs, of
// `current` and of earlier histories of its cluster. An interruption breaks no chain. True: there may be more. Blocks.
//
// Histories of other clusters are never touched: an empty cluster that starts by mistake must not expire the archive of
// the lost one.
[[nodiscard]] io::Result<bool> ExpireSome(io::ObjectStore& store, const HistoryId& current, WallMillis now,
                                          const ArchiverOptions& options);

}  // namespace metasrv::archive
