#include "io/real/log/log_lock.h"

#include <cerrno>
#include <utility>

#include "io/files.h"

namespace metasrv::io {
namespace {

std::unexpected<Error> LockedElsewhere(const std::string& directory) {
  return std::unexpected(
      Error{ErrorKind::kLocked, "Directory '" + directory +
                                    "' is already locked by another process, on another machine that "
                                    "shares this file system or by a tool that reads the log"});
}

}  // namespace

std::unexpected<Error> LockFailed(Error error) {
  error.detail += "; the data directory needs a file system with working file locks (flock and fcntl)";
  return std::unexpected(std::move(error));
}

Result<void> LogLock::Take(FileSystem& files, const std::string& directory, Missing missing) {
  file_.reset();
  const bool creates = missing == Missing::kCreate;
  auto file = files.Open(JoinPath(directory, kLogLockName), {.write = true, .create = creates});
  if (!file) {
    const bool is_ignored = !creates && (file.error().code == ENOENT || file.error().code == EROFS);
    return is_ignored ? Result<void>() : std::unexpected(file.error());
  }
  const auto locked = (*file)->TryLock(LockKind::kProcess);
  if (!locked) return LockFailed(locked.error());
  if (!*locked) return LockedElsewhere(directory);
  file_ = *std::move(file);
  return {};
}

Result<void> LogLock::CheckUnused(FileSystem& files, const std::string& directory) {
  const auto file = files.Open(JoinPath(directory, kLogLockName), {});
  if (!file) return file.error().kind == ErrorKind::kNotFound ? Result<void>() : std::unexpected(file.error());
  const auto used = (*file)->IsLockedByOtherProcess();
  if (!used) return LockFailed(used.error());
  return *used ? LockedElsewhere(directory) : Result<void>();
}

}  // namespace metasrv::io
