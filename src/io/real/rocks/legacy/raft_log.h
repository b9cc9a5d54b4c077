#pragma once

#include <memory>

#include "io/real/rocks/legacy/log_conversion.h"
#include "stores/log/segment_log.h"

namespace metasrv::io {

// Like OpenSegmentLog, but accepts every released format. A log that is stored as a RocksDB is read as it is, or
// converted if it is opened for writing. A crash leaves either the old or the new log complete. Errors: kLocked,
// kCorrupt, kIo, kNoSpace, kIncompatible.
[[nodiscard]] Result<std::unique_ptr<LogStore>> OpenRaftLog(const stores::SegmentLogOptions& options,
                                                            const StorageEnv& env,
                                                            const ConversionProgress& on_progress = {});

}  // namespace metasrv::io
