#include "stores/log/log_lock.h"

#include <cerrno>
#include <utility>

#include "io/files.h"

namespace metasrv::stores {
namespace {

std::unexpected<io::Error> LockedElsewhere(const std::string& directory) {
  return std::unexpected(
      io::Error{io::ErrorKind::kLocked, "Directory '" + directory +
                                            "' is already locked by another process, on another machine that "
                                            "shares this file system or by a tool that reads the log"});
}

}  // namespace

std::unexpected<io::Error> LockFailed(io::Error error) {
  error.detail += "; the data directory needs a file system with working file locks (flock and fcntl)";
  return std::unexpected(std::move(error));
}

io::Result<void> LogLock::Take(io::FileSystem& files, const std::string& directory, Missing missing) {
  file_.reset();
  const bool creates = missing == Missing::kCreate;
  auto file = files.Open(io::JoinPath(directory, kLogLockName), {.write = true, .create = creates});
  if (!file) {
    const bool is_ignored = !creates && (file.error().code == ENOENT || file.error().code == EROFS);
    return is_ignored ? io::Result<void>() : std::unexpected(file.error());
  }
  const auto locked = (*file)->TryLock(io::LockKind::kProcess);
  if (!locked) return LockFailed(locked.error());
  if (!*locked) return LockedElsewhere(directory);
  file_ = *std::move(file);
  return {};
}

io::Result<void> LogLock::CheckUnused(io::FileSystem& files, const std::string& directory) {
  const auto file = files.Open(io::JoinPath(directory, kLogLockName), {});
  if (!file) return file.error().kind == io::ErrorKind::kNotFound ? io::Result<void>() : std::unexpected(file.error());
  const auto used = (*file)->IsLockedByOtherProcess();
  if (!used) return LockFailed(used.error());
  return *used ? LockedElsewhere(directory) : io::Result<void>();
}

}  // namespace metasrv::stores
