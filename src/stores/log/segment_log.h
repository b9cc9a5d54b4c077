#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "io/log_store.h"
#include "io/storage_env.h"
#include "stores/disk_space.h"
#include "stores/log/log_barrier.h"
#include "stores/log/log_directory.h"
#include "stores/log/log_recovery.h"

namespace metasrv::stores {

struct SegmentLogOptions {
  std::string directory;
  // The directory of the state store; may be empty. If it is on another volume, that volume's free space counts too.
  std::string state_directory;
  LogUse use = LogUse::kWrite;                             // kRead: nothing on the disk is changed, and writes fail
  std::uint64_t segment_bytes = std::uint64_t{16} << 20U;  // larger writes get a file of their own
  std::size_t group_bytes_max = std::size_t{4} << 20U;     // the limit of one write, unless a single batch is larger
  std::function<void()> on_single_append;  // called on the loop when a write of one entry begins; may be empty
  RecoveryOptions recovery{};              // `on_loss` requires kRead
  // Called on the reading thread when a cursor's read fails, before the process exits with status 1; may be empty.
  std::function<void(const io::Error&)> on_bad_read{};
  // The log reports its writes to this barrier, including those of its destructor. May be null; must outlive the log.
  LogBarrier* barrier = nullptr;
};

// Opens or creates the Raft log. It consists of fixed-size files, which are written sequentially and then reused
// (docs/internals/storage.md). The log uses group commit: one write is in flight, and all batches issued meanwhile form
// the next one. So a single client never waits for a batch to fill, and many clients share one fsync.
//
// The destructor must run on the loop or after the loop has stopped. It writes all issued batches, but drops the
// completions that have not run yet. Errors: kLocked, kCorrupt, kIo, kNoSpace.
[[nodiscard]] io::Result<std::unique_ptr<io::LogStore>> OpenSegmentLog(const SegmentLogOptions& options,
                                                                       const io::StorageEnv& env);
// Opens the log in a directory that is already open.
[[nodiscard]] io::Result<std::unique_ptr<io::LogStore>> OpenSegmentLog(const SegmentLogOptions& options,
                                                                       const io::StorageEnv& env,
                                                                       std::unique_ptr<LogDirectory> directory);

}  // namespace metasrv::stores
