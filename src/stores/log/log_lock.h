#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "io/file_system.h"

namespace metasrv::stores {

// The lock file. POSIX releases the lock when the process closes any descriptor of this file.
inline constexpr std::string_view kLogLockName = "LOCK";

// An fcntl lock that keeps other machines out of a data directory on a shared file system, where `flock` on a directory
// is effective only on one machine. RocksDB takes the same lock on the file LOCK of an open log, so this lock also
// excludes earlier releases.
class LogLock {
 public:
  // What Take does if the lock file does not exist.
  enum class Missing { kCreate, kIgnore };

  // Locks the log in `directory`. With kIgnore, succeeds without a lock if the lock file is missing or the file system
  // is read-only. Errors: kLocked, kIo.
  [[nodiscard]] io::Result<void> Take(io::FileSystem& files, const std::string& directory,
                                      Missing missing = Missing::kIgnore);
  [[nodiscard]] bool held() const { return file_ != nullptr; }

  // Errors: kLocked when another process has a log open in `directory`; kIo.
  [[nodiscard]] static io::Result<void> CheckUnused(io::FileSystem& files, const std::string& directory);

 private:
  std::unique_ptr<io::File> file_;
};

// Adds the remedy to the error of a lock call.
[[nodiscard]] std::unexpected<io::Error> LockFailed(io::Error error);

}  // namespace metasrv::stores
