#include "io/real/rocks/read_limit.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <rocksdb/file_system.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "common/check.h"

namespace metasrv::io {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

// Readahead covers this multiple of the requested range, so that the disk works while the scan does. RocksDB requests
// readahead only when it has used up the previous range, and starts at 8 KiB with each cursor.
constexpr std::size_t kReadaheadFactor = 4;

thread_local ReadLimit* current_limit = nullptr;
thread_local std::uint64_t read_failures = 0;
thread_local IOStatus last_read_failure;

// Records a failure for ReadFailureWatch. "Not found" becomes an I/O error, because callers would take it for an absent
// row.
IOStatus NoteIfFailed(IOStatus status) {
  if (status.ok()) return status;
  ++read_failures;
  last_read_failure = status.IsNotFound() ? IOStatus::IOError(status.ToString()) : std::move(status);
  return last_read_failure;
}

}  // namespace

// Applies the thread's ReadLimit to the reads of one file.
class LimitedFile : public rocksdb::FSRandomAccessFile {
 public:
  IOStatus Read(std::uint64_t offset, std::size_t size, const IOOptions& /*options*/, rocksdb::Slice* result,
                char* scratch, IODebugContext* /*debug*/) const final {
    ReadLimit* const limit = current_limit;
    if (limit == nullptr) {
      StartReadahead(offset);
      return NoteIfFailed(ReadBlocking(offset, size, *result, scratch));
    }
    if (size <= limit->bytes_left_) {
      limit->bytes_left_ -= size;
      if (limit->source_ == ReadLimit::Source::kDisk) return NoteIfFailed(ReadBlocking(offset, size, *result, scratch));
      *result = {scratch, size};
      if (ReadCached(offset, size, scratch)) return IOStatus::OK();
    }
    if (limit->source_ == ReadLimit::Source::kPageCache) StartPrefetch(offset, size);
    limit->was_hit_ = true;
    *result = {};
    return IOStatus::IOError("read limit");
  }

  // Refuses to open a file during a non-blocking read, because opening may wait for the disk. A read opens files only
  // if `open_files_max` is set.
  [[nodiscard]] static bool MayOpen() {
    ReadLimit* const limit = current_limit;
    if (limit == nullptr || limit->source_ == ReadLimit::Source::kDisk) return true;
    limit->was_hit_ = true;
    return false;
  }

  // Only records the range, because RocksDB requests readahead even for blocks in its cache. The readahead starts with
  // the first file read inside the range.
  IOStatus Prefetch(std::uint64_t offset, std::size_t size, const IOOptions& /*options*/,
                    IODebugContext* /*debug*/) final {
    if (current_limit != nullptr) return IOStatus::OK();
    readahead_begin_.store(offset, std::memory_order_relaxed);
    readahead_bytes_.store(size, std::memory_order_relaxed);
    return IOStatus::OK();
  }

 private:
  void StartReadahead(std::uint64_t read_offset) const {
    const std::uint64_t begin = readahead_begin_.load(std::memory_order_relaxed);
    const std::size_t bytes = readahead_bytes_.load(std::memory_order_relaxed);
    if (read_offset < begin || read_offset - begin >= bytes) return;
    readahead_bytes_.store(0, std::memory_order_relaxed);
    StartPrefetch(begin, kReadaheadFactor * bytes);
  }

  virtual IOStatus ReadBlocking(std::uint64_t offset, std::size_t size, rocksdb::Slice& result,
                                char* scratch) const = 0;
  // Reads without blocking. Returns false unless all bytes were in memory.
  [[nodiscard]] virtual bool ReadCached(std::uint64_t offset, std::size_t size, char* scratch) const = 0;
  virtual void StartPrefetch(std::uint64_t offset, std::size_t size) const = 0;

  // The last range that RocksDB asked for. Concurrent scans of a file may lose a readahead, which only slows them.
  std::atomic<std::uint64_t> readahead_begin_ = 0;
  mutable std::atomic<std::size_t> readahead_bytes_ = 0;
};

namespace {

bool IsInMemory(int descriptor) {
  struct statfs found {};
  return fstatfs(descriptor, &found) == 0 && (found.f_type == TMPFS_MAGIC || found.f_type == RAMFS_MAGIC);
}

// RocksDB's own file class hides its descriptor, which preadv2 needs.
class PosixFile final : public LimitedFile {
 public:
  PosixFile(int descriptor, std::string path)
      : descriptor_(descriptor), is_in_memory_(IsInMemory(descriptor)), path_(std::move(path)) {}
  ~PosixFile() override { close(descriptor_); }
  PosixFile(const PosixFile&) = delete;
  PosixFile& operator=(const PosixFile&) = delete;

  void Hint(AccessPattern pattern) override {
    Advise(0, 0, pattern == kRandom ? POSIX_FADV_RANDOM : POSIX_FADV_NORMAL);
  }

 private:
  IOStatus ReadBlocking(std::uint64_t offset, std::size_t size, rocksdb::Slice& result, char* scratch) const override {
    result = {};
    std::size_t done = 0;
    while (done < size) {
      const ssize_t count = pread(descriptor_, scratch + done, size - done, static_cast<off_t>(offset + done));
      if (count == 0) break;
      if (count > 0) {
        done += static_cast<std::size_t>(count);
      } else if (const int error = errno; error != EINTR) {
        return IOStatus::IOError(
            "While pread offset " + std::to_string(offset) + " len " + std::to_string(size) + ": " + path_,
            std::generic_category().message(error));
      }
    }
    result = {scratch, done};
    return IOStatus::OK();
  }

  // tmpfs rejects RWF_NOWAIT but has no disk to wait for. Any other file system that rejects it counts as not cached.
  // The blocking read that follows a failure reports a real error.
  [[nodiscard]] bool ReadCached(std::uint64_t offset, std::size_t size, char* scratch) const override {
    const iovec buffer{scratch, size};
    const ssize_t count = preadv2(descriptor_, &buffer, 1, static_cast<off_t>(offset), is_in_memory_ ? 0 : RWF_NOWAIT);
    return std::cmp_equal(count, size);
  }

  void StartPrefetch(std::uint64_t offset, std::size_t size) const override {
    Advise(offset, size, POSIX_FADV_WILLNEED);
  }

  // A failure only makes later reads slower.
  void Advise(std::uint64_t offset, std::size_t size, int advice) const {
    static_cast<void>(posix_fadvise(descriptor_, static_cast<off_t>(offset), static_cast<off_t>(size), advice));
  }

  const int descriptor_;
  const bool is_in_memory_;
  const std::string path_;
};

// A file of another file system, whose reads may always block.
class WrappedFile final : public LimitedFile {
 public:
  explicit WrappedFile(std::unique_ptr<rocksdb::FSRandomAccessFile> target) : target_(std::move(target)) {}

 private:
  IOStatus ReadBlocking(std::uint64_t offset, std::size_t size, rocksdb::Slice& result, char* scratch) const override {
    return target_->Read(offset, size, {}, &result, scratch, nullptr);
  }
  [[nodiscard]] bool ReadCached(std::uint64_t /*offset*/, std::size_t /*size*/, char* /*scratch*/) const override {
    return false;
  }
  void StartPrefetch(std::uint64_t /*offset*/, std::size_t /*size*/) const override {}

  const std::unique_ptr<rocksdb::FSRandomAccessFile> target_;
};

class ReadLimitFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  [[nodiscard]] const char* Name() const override { return "ReadLimitFileSystem"; }

  IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& options,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* file, IODebugContext* debug) override {
    if (!LimitedFile::MayOpen()) return IOStatus::IOError("read limit");
    const bool is_posix = target() == rocksdb::FileSystem::Default().get();
    if (const int descriptor = is_posix ? open(path.c_str(), O_RDONLY | O_CLOEXEC) : -1; descriptor >= 0) {
      *file = std::make_unique<PosixFile>(descriptor, path);
      return IOStatus::OK();
    }
    // After a failed open, RocksDB's own attempt yields the status that its callers expect.
    IOStatus status = target()->NewRandomAccessFile(path, options, file, debug);
    if (status.ok()) *file = std::make_unique<WrappedFile>(std::move(*file));
    return NoteIfFailed(std::move(status));
  }

  IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                             std::unique_ptr<rocksdb::FSSequentialFile>* file, IODebugContext* debug) override {
    return NoteIfFailed(target()->NewSequentialFile(path, options, file, debug));
  }

  IOStatus GetChildren(const std::string& path, const IOOptions& options, std::vector<std::string>* names,
                       IODebugContext* debug) override {
    IOStatus status = target()->GetChildren(path, options, names, debug);
    // RocksDB also lists a folder "archive" that it never creates, and expects "not found" for it.
    if (!path.ends_with("/archive")) static_cast<void>(NoteIfFailed(status));
    return status;
  }

  IOStatus GetFileSize(const std::string& path, const IOOptions& options, std::uint64_t* size,
                       IODebugContext* debug) override {
    // After a failure RocksDB retries with LevelDB's suffix ".ldb". That second failure must not hide the first.
    IOStatus status = target()->GetFileSize(path, options, size, debug);
    return path.ends_with(".ldb") ? status : NoteIfFailed(std::move(status));
  }
};

class ReadLimitEnv final : public rocksdb::EnvWrapper {
 public:
  explicit ReadLimitEnv(rocksdb::Env& base) : EnvWrapper(&base) {
    file_system_ = std::make_shared<ReadLimitFileSystem>(base.GetFileSystem());
    system_clock_ = base.GetSystemClock();
  }

  // RocksDB calls the next two methods on the environment, not on its file system.
  rocksdb::Status FileExists(const std::string& path) override {
    rocksdb::Status status = EnvWrapper::FileExists(path);
    if (!status.ok() && path.ends_with("/CURRENT"))
      static_cast<void>(NoteIfFailed(IOStatus::IOError(status.ToString())));
    return status;
  }
  rocksdb::Status GetFileSize(const std::string& path, std::uint64_t* size) override {
    return file_system_->GetFileSize(path, {}, size, nullptr);
  }
};

}  // namespace

ReadLimit::ReadLimit(Source source, std::size_t bytes) : source_(source), bytes_left_(bytes) {
  CHECK(current_limit == nullptr);
  current_limit = this;
}

ReadLimit::~ReadLimit() { current_limit = nullptr; }

bool ReadLimit::WasHit() { return current_limit != nullptr && current_limit->was_hit_; }

ReadFailureWatch::ReadFailureWatch() : failures_before_(read_failures) {}

rocksdb::Status ReadFailureWatch::status() const {
  if (read_failures == failures_before_) return {};
  return last_read_failure;
}

std::unique_ptr<rocksdb::Env> NewReadLimitEnv(rocksdb::Env& base) { return std::make_unique<ReadLimitEnv>(base); }

}  // namespace metasrv::io
