#include "restore/temp_directory.h"

#include <utility>

#include "common/result.h"
#include "io/files.h"
#include "io/temporary_paths.h"

namespace metasrv::restore {
namespace {

constexpr std::string_view kTempPrefix = "metactl-replay-";
// Creation is retried, because another process may mistake the new directory for a leftover and remove it before it is
// locked.
constexpr int kCreateAttempts = 8;

bool IsTempName(std::string_view name) {
  return name.starts_with(kTempPrefix) && name.size() > kTempPrefix.size() &&
         name.find_first_not_of("0123456789", kTempPrefix.size()) == std::string_view::npos;
}

// Without locks, a new directory is still usable, but an existing one cannot be told from a leftover.
enum class Lock : std::uint8_t { kRequired, kOptional };

// Returns the locked directory, or null if another process has locked or removed it.
io::Result<std::unique_ptr<io::File>> LockDirectory(io::FileSystem& files, const std::string& path, Lock lock) {
  auto directory = files.Open(path, {});
  if (!directory) return directory.error().kind == io::ErrorKind::kNotFound ? nullptr : std::move(directory);
  auto is_held =
      lock == Lock::kOptional ? io::TryLockIfPossible(**directory) : (*directory)->TryLock(io::LockKind::kOpenFile);
  if (is_held.value_or(false)) is_held = (*directory)->IsAt(path);
  if (!is_held) return std::unexpected(is_held.error());
  return *is_held ? std::move(directory) : nullptr;
}

void RemoveOrWarn(io::FileSystem& files, const std::string& path, const Warn& warn) {
  if (const auto removed = io::RemoveTree(files, path); !removed) {
    warn(removed.error().detail + "; remove the temporary state '" + path + "' by hand");
  }
}

// Skips the directories that cannot be opened, because in a shared parent they belong to other users.
void RemoveLeftovers(io::FileSystem& files, const std::string& parent, const Warn& warn) {
  for (const std::string& name : files.List(parent).value_or(std::vector<std::string>())) {
    if (!IsTempName(name)) continue;
    const std::string path = io::JoinPath(parent, name);
    const auto info = files.Stat(path, io::Links::kDoNotFollow);
    if (!info || info->kind != io::FileKind::kDirectory) continue;
    if (const auto lock = LockDirectory(files, path, Lock::kRequired); lock && *lock) RemoveOrWarn(files, path, warn);
  }
}

}  // namespace

io::Result<std::unique_ptr<TempDirectory>> TempDirectory::Create(const stores::Backend& backend,
                                                                 const std::string& parent, const Warn& warn) {
  io::FileSystem& files = backend.files;
  RemoveLeftovers(files, parent, warn);
  for (int attempt = 0; attempt < kCreateAttempts; ++attempt) {
    std::string path = io::JoinPath(parent, std::string(kTempPrefix) + std::to_string(backend.random()));
    RETURN_IF_ERROR(files.CreateDirectory(path));
    auto lock = LockDirectory(files, path, Lock::kOptional);
    if (!lock) {
      RemoveOrWarn(files, path, warn);
      return std::unexpected(lock.error());
    }
    if (*lock) return std::unique_ptr<TempDirectory>(new TempDirectory(files, std::move(path), *std::move(lock), warn));
  }
  return std::unexpected(io::Error{io::ErrorKind::kLocked, "another process removes new directories in " + parent});
}

TempDirectory::TempDirectory(io::FileSystem& files, std::string path, std::unique_ptr<io::File> lock, Warn warn)
    : files_(files), path_(std::move(path)), lock_(std::move(lock)), warn_(std::move(warn)) {
  io::AddTemporaryPath(path_);
}

TempDirectory::~TempDirectory() {
  RemoveOrWarn(files_, path_, warn_);
  io::ForgetTemporaryPath(path_);
}

}  // namespace metasrv::restore
