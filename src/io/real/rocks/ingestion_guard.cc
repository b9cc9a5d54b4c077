#include "io/real/rocks/ingestion_guard.h"

#include <string>
#include <utility>

#include "io/real/rocks/external_file.h"

namespace metasrv::io {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using FailRead = std::function<void(const rocksdb::Status&)>;

class IngestedFile final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  IngestedFile(std::unique_ptr<rocksdb::FSRandomAccessFile> target, const FailRead& fail_read)
      : FSRandomAccessFileOwnerWrapper(std::move(target)), fail_read_(fail_read) {}

  IOStatus Read(std::uint64_t offset, std::size_t size, const IOOptions& options, rocksdb::Slice* result, char* scratch,
                IODebugContext* debug) const override {
    IOStatus status = target()->Read(offset, size, options, result, scratch, debug);
    if (!status.ok()) fail_read_(status);
    return status;
  }

 private:
  const FailRead& fail_read_;
};

class IngestionFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  IngestionFileSystem(const std::shared_ptr<rocksdb::FileSystem>& target, FailRead fail_read)
      : FileSystemWrapper(target), fail_read_(std::move(fail_read)) {}

  [[nodiscard]] const char* Name() const override { return "IngestionFileSystem"; }

  IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& options,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* file, IODebugContext* debug) override {
    IOStatus status = target()->NewRandomAccessFile(path, options, file, debug);
    if (status.ok() && IsExternalFile(path)) *file = std::make_unique<IngestedFile>(std::move(*file), fail_read_);
    return status;
  }

  // Reports every failure as "not supported", so that RocksDB copies the file. On a full or failing disk the copy then
  // fails with the real error.
  IOStatus LinkFile(const std::string& from, const std::string& to, const IOOptions& options,
                    IODebugContext* debug) override {
    const IOStatus status = target()->LinkFile(from, to, options, debug);
    return status.ok() ? status : IOStatus::NotSupported(status.ToString());
  }

 private:
  const FailRead fail_read_;
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> NewIngestionGuard(const std::shared_ptr<rocksdb::FileSystem>& base,
                                                       FailRead fail_read) {
  return std::make_shared<IngestionFileSystem>(base, std::move(fail_read));
}

}  // namespace metasrv::io
