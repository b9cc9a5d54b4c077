#include "io/real/rocks/frozen_env.h"

#include <rocksdb/file_system.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

namespace metasrv::io {
namespace {

using rocksdb::FileOptions;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

// Makes a file appear to end after `bytes`.
class ShortenedFile final : public rocksdb::FSSequentialFileOwnerWrapper {
 public:
  ShortenedFile(std::unique_ptr<rocksdb::FSSequentialFile> target, std::uint64_t bytes)
      : FSSequentialFileOwnerWrapper(std::move(target)), left_(bytes) {}

  IOStatus Read(std::size_t count, const IOOptions& options, rocksdb::Slice* result, char* scratch,
                IODebugContext* debug) override {
    count = std::min<std::uint64_t>(count, left_);
    IOStatus status = FSSequentialFileOwnerWrapper::Read(count, options, result, scratch, debug);
    if (status.ok()) left_ -= result->size();
    return status;
  }
  IOStatus Skip(std::uint64_t count) override {
    count = std::min(count, left_);
    left_ -= count;
    return FSSequentialFileOwnerWrapper::Skip(count);
  }

 private:
  std::uint64_t left_;
};

class FrozenFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  FrozenFileSystem(const std::shared_ptr<rocksdb::FileSystem>& target, std::optional<WalEnd> newest_wal)
      : FileSystemWrapper(target), newest_wal_(std::move(newest_wal)) {}

  [[nodiscard]] const char* Name() const override { return "FrozenFileSystem"; }

  IOStatus NewSequentialFile(const std::string& name, const FileOptions& options,
                             std::unique_ptr<rocksdb::FSSequentialFile>* file, IODebugContext* debug) override {
    IOStatus status = target()->NewSequentialFile(name, options, file, debug);
    if (status.ok() && IsNewestWal(name)) *file = std::make_unique<ShortenedFile>(std::move(*file), newest_wal_->bytes);
    return status;
  }
  IOStatus GetFileSize(const std::string& name, const IOOptions& options, std::uint64_t* size,
                       IODebugContext* debug) override {
    if (!IsNewestWal(name)) return target()->GetFileSize(name, options, size, debug);
    *size = newest_wal_->bytes;
    return IOStatus::OK();
  }

  IOStatus NewWritableFile(const std::string&, const FileOptions&, std::unique_ptr<rocksdb::FSWritableFile>*,
                           IODebugContext*) override {
    return Refused();
  }
  IOStatus ReopenWritableFile(const std::string&, const FileOptions&, std::unique_ptr<rocksdb::FSWritableFile>*,
                              IODebugContext*) override {
    return Refused();
  }
  IOStatus ReuseWritableFile(const std::string&, const std::string&, const FileOptions&,
                             std::unique_ptr<rocksdb::FSWritableFile>*, IODebugContext*) override {
    return Refused();
  }
  IOStatus NewRandomRWFile(const std::string&, const FileOptions&, std::unique_ptr<rocksdb::FSRandomRWFile>*,
                           IODebugContext*) override {
    return Refused();
  }
  IOStatus DeleteFile(const std::string&, const IOOptions&, IODebugContext*) override { return Refused(); }
  IOStatus Truncate(const std::string&, std::size_t, const IOOptions&, IODebugContext*) override { return Refused(); }
  IOStatus CreateDir(const std::string&, const IOOptions&, IODebugContext*) override { return Refused(); }
  IOStatus CreateDirIfMissing(const std::string&, const IOOptions&, IODebugContext*) override { return Refused(); }
  IOStatus DeleteDir(const std::string&, const IOOptions&, IODebugContext*) override { return Refused(); }
  IOStatus RenameFile(const std::string&, const std::string&, const IOOptions&, IODebugContext*) override {
    return Refused();
  }
  IOStatus LinkFile(const std::string&, const std::string&, const IOOptions&, IODebugContext*) override {
    return Refused();
  }

 private:
  [[nodiscard]] bool IsNewestWal(const std::string& name) const { return newest_wal_ && newest_wal_->path == name; }
  static IOStatus Refused() { return IOStatus::NotSupported("opened for reading only"); }

  const std::optional<WalEnd> newest_wal_;
};

}  // namespace

FrozenEnv::FrozenEnv(rocksdb::Env& base, std::optional<WalEnd> newest_wal) : EnvWrapper(&base) {
  file_system_ = std::make_shared<FrozenFileSystem>(base.GetFileSystem(), std::move(newest_wal));
  system_clock_ = base.GetSystemClock();
}

}  // namespace metasrv::io
