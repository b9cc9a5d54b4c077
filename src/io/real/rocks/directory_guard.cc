#include "io/real/rocks/directory_guard.h"

#include "common/result.h"
#include "io/files.h"
#include "io/optional_steps.h"
#include "io/real/posix/paced_deletion.h"
#include "io/real/posix/posix_file_system.h"
#include "stores/directory/pinned_files.h"

namespace metasrv::io {
namespace {

using rocksdb::FileOptions;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

// A tool may restore to a share that cannot sync directories. A node never gets this far there, because it syncs its
// data directory before it opens the state.
class OptionallySyncedDirectory final : public rocksdb::FSDirectoryWrapper {
 public:
  OptionallySyncedDirectory(std::unique_ptr<rocksdb::FSDirectory> target, std::string path)
      : FSDirectoryWrapper(std::move(target)), path_(std::move(path)) {}

  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    return UnlessSyncIsMissing(FSDirectoryWrapper::Fsync(options, debug));
  }
  IOStatus FsyncWithDirOptions(const IOOptions& options, IODebugContext* debug,
                               const rocksdb::DirFsyncOptions& reason) override {
    return UnlessSyncIsMissing(FSDirectoryWrapper::FsyncWithDirOptions(options, debug, reason));
  }

 private:
  // RocksDB's status has no errno, so the call is repeated to learn it.
  [[nodiscard]] IOStatus UnlessSyncIsMissing(IOStatus status) const {
    if (status.ok()) return status;
    const Result<void> repeated = SyncPath(PosixFileSystem(), path_);
    return !repeated && IsMissing(OptionalStep::kSyncDirectory, repeated.error()) ? IOStatus::OK() : std::move(status);
  }

  const std::string path_;
};

class DirectoryGuard final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  [[nodiscard]] const char* Name() const override { return "DirectoryGuard"; }
  [[nodiscard]] Result<void> Pin(const std::string& directory) { return pinned_.Pin(directory); }

  // Open before checking the directory: the check can block, and the base file system refuses to open for a
  // non-blocking read.
  IOStatus NewRandomAccessFile(const std::string& path, const FileOptions& options,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* file, IODebugContext* debug) override {
    IOStatus status = target()->NewRandomAccessFile(path, options, file, debug);
    return status.ok() || status.IsPathNotFound() ? Guarded(path, [&] { return status; }) : status;
  }
  IOStatus NewWritableFile(const std::string& path, const FileOptions& options,
                           std::unique_ptr<rocksdb::FSWritableFile>* file, IODebugContext* debug) override {
    return Guarded(path, [&] { return target()->NewWritableFile(path, options, file, debug); });
  }
  IOStatus ReopenWritableFile(const std::string& path, const FileOptions& options,
                              std::unique_ptr<rocksdb::FSWritableFile>* file, IODebugContext* debug) override {
    return Guarded(path, [&] { return target()->ReopenWritableFile(path, options, file, debug); });
  }
  IOStatus NewDirectory(const std::string& path, const IOOptions& options,
                        std::unique_ptr<rocksdb::FSDirectory>* directory, IODebugContext* debug) override {
    IOStatus status = target()->NewDirectory(path, options, directory, debug);
    if (status.ok()) *directory = std::make_unique<OptionallySyncedDirectory>(std::move(*directory), path);
    return status;
  }
  IOStatus DeleteFile(const std::string& path, const IOOptions& options, IODebugContext* debug) override {
    return Guarded(path, [&] {
      const PacedDeletion deletion(path);
      return target()->DeleteFile(path, options, debug);
    });
  }
  IOStatus RenameFile(const std::string& from, const std::string& to, const IOOptions& options,
                      IODebugContext* debug) override {
    return Guarded(to, [&] { return target()->RenameFile(from, to, options, debug); });
  }
  IOStatus LinkFile(const std::string& from, const std::string& to, const IOOptions& options,
                    IODebugContext* debug) override {
    return Guarded(to, [&] { return target()->LinkFile(from, to, options, debug); });
  }

 private:
  IOStatus Guarded(const std::string& path, auto call) const {
    const Result<void> checked = pinned_.Check(path);
    return checked ? call() : IOStatus::IOError(checked.error().detail);
  }

  stores::PinnedFiles pinned_{PosixFileSystem()};
};

}  // namespace

Result<std::shared_ptr<rocksdb::FileSystem>> NewDirectoryGuard(const std::shared_ptr<rocksdb::FileSystem>& base,
                                                               const std::string& directory) {
  auto guard = std::make_shared<DirectoryGuard>(base);
  RETURN_IF_ERROR(guard->Pin(directory));
  return guard;
}

}  // namespace metasrv::io
