#include "io/real/rocks/manifest_guard.h"

#include <atomic>
#include <string>
#include <string_view>
#include <utility>

namespace metasrv::io {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

class ManifestFile final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  ManifestFile(std::unique_ptr<rocksdb::FSWritableFile> target, std::atomic<bool>& has_failed)
      : FSWritableFileOwnerWrapper(std::move(target)), has_failed_(has_failed) {}

  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options, IODebugContext* debug) override {
    return RecordIfFailed(target()->Append(data, options, debug));
  }
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options, const rocksdb::DataVerificationInfo& info,
                  IODebugContext* debug) override {
    return RecordIfFailed(target()->Append(data, options, info, debug));
  }
  IOStatus Flush(const IOOptions& options, IODebugContext* debug) override {
    return RecordIfFailed(target()->Flush(options, debug));
  }
  IOStatus RangeSync(std::uint64_t at, std::uint64_t bytes, const IOOptions& options, IODebugContext* debug) override {
    return RecordIfFailed(target()->RangeSync(at, bytes, options, debug));
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    return RecordIfFailed(target()->Sync(options, debug));
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    return RecordIfFailed(target()->Fsync(options, debug));
  }

 private:
  IOStatus RecordIfFailed(IOStatus status) {
    if (!status.ok()) has_failed_ = true;
    return status;
  }

  std::atomic<bool>& has_failed_;
};

class ManifestGuardFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  [[nodiscard]] const char* Name() const override { return "ManifestGuardFileSystem"; }

  IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                           std::unique_ptr<rocksdb::FSWritableFile>* file, IODebugContext* debug) override {
    IOStatus status = target()->NewWritableFile(path, options, file, debug);
    const bool is_manifest = std::string_view(path).substr(path.rfind('/') + 1).starts_with("MANIFEST-");
    if (status.ok() && is_manifest) *file = std::make_unique<ManifestFile>(std::move(*file), has_failed_);
    return status;
  }

  IOStatus DeleteFile(const std::string& path, const IOOptions& options, IODebugContext* debug) override {
    if (has_failed_ && path.ends_with(".sst"))
      return IOStatus::IOError("kept after a failed write of the MANIFEST", path);
    return target()->DeleteFile(path, options, debug);
  }

 private:
  std::atomic<bool> has_failed_ = false;
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> NewManifestGuard(const std::shared_ptr<rocksdb::FileSystem>& base) {
  return std::make_shared<ManifestGuardFileSystem>(base);
}

}  // namespace metasrv::io
