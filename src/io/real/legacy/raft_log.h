#pragma once

#include <memory>

#include "io/real/legacy/log_conversion.h"
#include "io/real/log/segment_log.h"

namespace metasrv::io {

// OpenSegmentLog for a log of any released format. One that was stored as a RocksDB is read as it is, or converted
// before it is written: a crash leaves either, whole. Errors: kLocked, kCorrupt, kIo, kNoSpace, kIncompatible.
[[nodiscard]] Result<std::unique_ptr<LogStore>> OpenRaftLog(const SegmentLogOptions& options, const StorageEnv& env,
                                                            const ConversionProgress& on_progress = {});

}  // namespace metasrv::io
