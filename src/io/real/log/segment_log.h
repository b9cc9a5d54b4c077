#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "io/log_store.h"
#include "io/real/disk_space.h"
#include "io/real/log/log_barrier.h"
#include "io/real/log/log_directory.h"
#include "io/real/log/log_recovery.h"
#include "io/storage_env.h"

namespace metasrv::io {

struct SegmentLogOptions {
  std::string directory;
  // The state's. It may be on another volume, whose free space then counts too. May be empty.
  std::string state_directory;
  LogUse use = LogUse::kWrite;                             // kRead: nothing on the disk is changed, and writes fail
  std::uint64_t segment_bytes = std::uint64_t{16} << 20U;  // larger writes get a file of their own
  std::size_t group_bytes_max = std::size_t{4} << 20U;     // what one write carries, unless one batch is larger
  std::function<void()> on_single_append;  // called on the loop when a write of one entry begins; may be empty
  RecoveryOptions recovery{};              // `on_loss` requires kRead
  // Called on the reading thread when a cursor's read fails, before the process exits with status 1; may be empty.
  std::function<void(const Error&)> on_bad_read{};
  // The log reports its writes here, also those of its destructor. May be null; outlives the log.
  LogBarrier* barrier = nullptr;
};

// Opens or creates the Raft log in files of a fixed size, which are written from begin to end and then used again
// (docs/internals/storage.md). One write is in flight; everything issued meanwhile becomes the next one, so that a lone
// client never waits for company, and a hundred share a sync. The destructor, on the loop or after it stopped, writes
// what was issued; completions that have not run by then never do. Errors: kLocked, kCorrupt, kIo, kNoSpace.
[[nodiscard]] Result<std::unique_ptr<LogStore>> OpenSegmentLog(const SegmentLogOptions& options, const StorageEnv& env);
// The same for a directory that is open already.
[[nodiscard]] Result<std::unique_ptr<LogStore>> OpenSegmentLog(const SegmentLogOptions& options, const StorageEnv& env,
                                                               std::unique_ptr<LogDirectory> directory);

}  // namespace metasrv::io
