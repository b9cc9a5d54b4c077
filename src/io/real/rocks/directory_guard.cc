#include "io/real/rocks/directory_guard.h"

#include "common/result.h"
#include "io/posix/paced_deletion.h"
#include "io/posix/posix_file_system.h"
#include "io/real/directory/pinned_files.h"

namespace metasrv::io {
namespace {

using rocksdb::FileOptions;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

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

  PinnedFiles pinned_{PosixFileSystem()};
};

}  // namespace

Result<std::shared_ptr<rocksdb::FileSystem>> NewDirectoryGuard(const std::shared_ptr<rocksdb::FileSystem>& base,
                                                               const std::string& directory) {
  auto guard = std::make_shared<DirectoryGuard>(base);
  RETURN_IF_ERROR(guard->Pin(directory));
  return guard;
}

}  // namespace metasrv::io
