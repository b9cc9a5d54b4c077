#include "io/real/rocks/compaction_guard.h"

#include <optional>
#include <string>
#include <utility>

namespace metasrv::io {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

// The first write error of the compaction on this thread, or OK. It is nullopt outside RunGuardedCompaction.
thread_local std::optional<IOStatus> deferred_error;

class CompactionOutput final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  using FSWritableFileOwnerWrapper::FSWritableFileOwnerWrapper;

  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options, IODebugContext* debug) override {
    return Defer(target()->Append(data, options, debug));
  }
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options, const rocksdb::DataVerificationInfo& info,
                  IODebugContext* debug) override {
    return Defer(target()->Append(data, options, info, debug));
  }
  IOStatus Flush(const IOOptions& options, IODebugContext* debug) override {
    return Defer(target()->Flush(options, debug));
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    return Defer(target()->Sync(options, debug));
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    return Defer(target()->Fsync(options, debug));
  }
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
    return Defer(target()->Close(options, debug));
  }

 private:
  static IOStatus Defer(IOStatus status) {
    if (deferred_error.value().ok()) deferred_error = std::move(status);
    return {};
  }
};

class CompactionFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  [[nodiscard]] const char* Name() const override { return "CompactionFileSystem"; }

  IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                           std::unique_ptr<rocksdb::FSWritableFile>* file, IODebugContext* debug) override {
    const bool is_output = deferred_error && path.ends_with(".sst");
    if (is_output && !deferred_error->ok()) return *deferred_error;
    IOStatus status = target()->NewWritableFile(path, options, file, debug);
    if (status.ok() && is_output) *file = std::make_unique<CompactionOutput>(std::move(*file));
    return status;
  }

  IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& options,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* file, IODebugContext* debug) override {
    if (deferred_error && !deferred_error->ok()) return *deferred_error;
    return target()->NewRandomAccessFile(path, options, file, debug);
  }
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> NewCompactionGuard(const std::shared_ptr<rocksdb::FileSystem>& base) {
  return std::make_shared<CompactionFileSystem>(base);
}

rocksdb::Status RunGuardedCompaction(const std::function<rocksdb::Status()>& compact) {
  deferred_error.emplace();
  const rocksdb::Status status = compact();
  const IOStatus deferred = *std::exchange(deferred_error, std::nullopt);
  return deferred.ok() ? status : static_cast<const rocksdb::Status&>(deferred);
}

}  // namespace metasrv::io
