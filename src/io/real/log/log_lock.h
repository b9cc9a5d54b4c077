#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "io/file_system.h"

namespace metasrv::io {

// The process loses the lock when it closes any descriptor of this file.
inline constexpr std::string_view kLogLockName = "LOCK";

// Keeps other machines out of a data directory on a file system that they share. `flock` on a directory holds on one
// machine only there. This is the lock that RocksDB itself takes on the file LOCK of an open log, so that it also
// excludes earlier versions.
class LogLock {
 public:
  enum class Missing { kCreate, kIgnore };

  // Locks the log in `directory`. With kIgnore it does nothing when there is none yet, or when this machine may only
  // read. Errors: kLocked, kIo.
  [[nodiscard]] Result<void> Take(FileSystem& files, const std::string& directory, Missing missing = Missing::kIgnore);
  [[nodiscard]] bool held() const { return file_ != nullptr; }

  // Errors: kLocked when another process has a log open in `directory`; kIo.
  [[nodiscard]] static Result<void> CheckUnused(FileSystem& files, const std::string& directory);

 private:
  std::unique_ptr<File> file_;
};

// Adds the remedy to the error of a lock call.
[[nodiscard]] std::unexpected<Error> LockFailed(Error error);

}  // namespace metasrv::io
