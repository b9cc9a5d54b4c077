#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "io/file_system.h"

// Safe writing takes steps beyond creating a file and appending to it, and a network share or a mounted bucket may lack
// any of them. A missing step never fails a backup, so every writer of one asks here whether an error means that the
// step is missing, or that the disk has failed (docs/reference/export-format.md §2.3).
namespace metasrv::io {

enum class OptionalStep : std::uint8_t {
  kSyncFile,
  kSyncDirectory,
  kLock,
  kRename,
  kRewrite,     // a write to bytes that the file has already
  kSecondFile,  // creating or removing a provisional file beside the backup
};

// Returns whether `error` of `step` says that the file system does not offer that step here.
[[nodiscard]] bool IsMissing(OptionalStep step, const Error& error);
// Returns `result`, or success if `step` is missing.
[[nodiscard]] Result<void> UnlessMissing(OptionalStep step, Result<void> result);

[[nodiscard]] Result<void> SyncDirectoryIfPossible(FileSystem& files, const std::string& path);
// Like File::TryLock of the kind kOpenFile, but returns true on a file system without locks.
[[nodiscard]] Result<bool> TryLockIfPossible(File& file);

// Returns whether the file system at the free name `path` has the renames and locks that a store cannot do without. It
// finds out with an empty file of that name, which it removes.
[[nodiscard]] bool CanHoldStore(FileSystem& files, const std::string& path);

// A file system wrapper whose syncs succeed where they are missing. It is for code that a node also runs on its own
// data directory, where they are not optional.
class OptionalSyncs final : public FileSystem {
 public:
  explicit OptionalSyncs(FileSystem& base) : base_(base) {}

  Result<std::unique_ptr<File>> Open(const std::string& path, OpenMode mode) override;

  Result<FileInfo> Stat(const std::string& path, Links links) override { return base_.Stat(path, links); }
  Result<std::vector<std::string>> List(const std::string& path) override { return base_.List(path); }
  Result<std::string> ReadLink(const std::string& path) override { return base_.ReadLink(path); }
  Result<std::uint64_t> FreeBytes(const std::string& path) override { return base_.FreeBytes(path); }
  Result<bool> MayCreateIn(const std::string& path) override { return base_.MayCreateIn(path); }
  Result<void> CreateDirectory(const std::string& path) override { return base_.CreateDirectory(path); }
  Result<void> Rename(const std::string& from, const std::string& to) override { return base_.Rename(from, to); }
  Result<void> Remove(const std::string& path) override { return base_.Remove(path); }

 private:
  FileSystem& base_;
};

}  // namespace metasrv::io
