#pragma once

#include <expected>
#include <memory>
#include <string>

#include "io/posix/epoll_loop.h"
#include "io/real/log_disk.h"

namespace metasrv::io {

enum class LogUse { kRead, kWrite };

// A log's directory on a real file system. Writes go to the disk directly and, with a `loop`, asynchronously: a sync
// then costs the loop a submission, and no thread has to wake up. Where the file system refuses that, BeginWrite begins
// nothing. `loop` may be null, and outlives the result.
//
// For kWrite it creates the directory if that is missing, locks the file LOCK in it, and removes files that were never
// finished. Errors: kLocked, kIo, kNoSpace.
[[nodiscard]] std::expected<std::shared_ptr<LogDisk>, Error> OpenLogDirectory(const std::string& path, LogUse use,
                                                                              EpollLoop* loop);

}  // namespace metasrv::io
