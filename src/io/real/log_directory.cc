#include "io/real/log_directory.h"

#include <fcntl.h>
#include <linux/aio_abi.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <utility>
#include <vector>

#include "common/check.h"
#include "io/real/data_dir.h"
#include "io/real/file_calls.h"
#include "io/real/log_sectors.h"
#include "io/real/stored_folder.h"

namespace metasrv::io {
namespace {

using Result = LogDisk::Result;

// Ends the name of a file while it is being made.
constexpr const char* kDraftSuffix = ".new";

// False: errno tells why.
bool WriteAll(int file, std::uint64_t at, std::string_view bytes) {
  for (std::size_t done = 0; done < bytes.size();) {
    const ssize_t count = pwrite(file, bytes.data() + done, bytes.size() - done, static_cast<off_t>(at + done));
    if (count > 0) done += static_cast<std::size_t>(count);
    if (count == 0 || (count < 0 && errno != EINTR)) return false;
  }
  return true;
}

// Bypasses the page cache where possible: direct writes would only have to evict the zeros again.
bool WriteZeros(int file, std::uint64_t bytes) {
  constexpr std::size_t kPieceBlocks = 256;
  const std::vector<Block> blocks(kPieceBlocks);
  const std::string_view zeros(reinterpret_cast<const char*>(blocks.data()), kPieceBlocks * kBlockBytes);
  if (bytes % kBlockBytes == 0) static_cast<void>(fcntl(file, F_SETFL, O_DIRECT));
  for (std::uint64_t at = 0; at < bytes; at += zeros.size()) {
    if (!WriteAll(file, at, zeros.substr(0, bytes - at))) return false;
  }
  return true;
}

enum class Blocks { kWritten, kReserved };

// A failed fallocate falls back to writing, which reports the error if it persists.
Result MakeZeros(const std::string& path, std::uint64_t bytes, Blocks blocks) {
  const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  if (file < 0) return FailedCall(errno, "create", path);
  const bool is_reserved = blocks == Blocks::kReserved && fallocate(file, 0, 0, static_cast<off_t>(bytes)) == 0;
  const bool is_made = (is_reserved || WriteZeros(file, bytes)) && fsync(file) == 0;
  Result result = is_made ? Result() : FailedCall(errno, "write", path, bytes);
  close(file);
  if (!result) unlink(path.c_str());
  return result;
}

struct File final : LogFile {
  std::string path;
  std::shared_ptr<const StoredFile> stored;
  int writer = -1;  // syncs each write
  bool is_direct = false;
  std::uint64_t reserved_from = UINT64_MAX;  // blocks from here on were never written

  ~File() override {
    if (writer >= 0) close(writer);
  }
  [[nodiscard]] std::uint64_t size() const override { return stored->size() / kBlockBytes * kBlockBytes; }
  [[nodiscard]] std::expected<std::string, Error> Read(std::uint64_t at, std::size_t bytes) const override {
    return stored->Read(at, bytes);
  }
  [[nodiscard]] Result Write(std::uint64_t at, std::string_view bytes) override {
    reserved_from = std::max(reserved_from, at + bytes.size());
    return WriteAll(writer, at, bytes) ? Result() : FailedCall(errno, "write", path);
  }
};

// Begins writes with the kernel's AIO. Not io_uring, which container runtimes forbid.
class LogDirectory final : public LogDisk, FileHandler {
 public:
  LogDirectory(std::string path, EpollLoop* loop) : path_(std::move(path)), loop_(loop) {
    if (loop == nullptr || syscall(SYS_io_setup, 1, &context_) != 0) return;
    event_ = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (event_ >= 0) watched_ = loop->Watch(event_, EPOLLIN | EPOLLET, *this);
  }
  ~LogDirectory() override {
    if (watched_ != 0) loop_->Forget(watched_);
    if (event_ >= 0) close(event_);
    if (context_ != 0) syscall(SYS_io_destroy, context_);
  }

  [[nodiscard]] Result TakeForWriting() {
    std::error_code error;
    std::filesystem::create_directories(path_, error);
    if (error) return FailedCall(error.value(), "create", path_);
    Result result = lock_.Take(path_, LogLock::Missing::kCreate);
    for (const std::string& name : List().value_or(std::vector<std::string>())) {
      if (result && name.ends_with(kDraftSuffix)) result = Remove(name);
    }
    return result;
  }

  [[nodiscard]] std::expected<std::vector<std::string>, Error> List() const override {
    return RealFolder(path_).List();
  }

  [[nodiscard]] std::expected<std::shared_ptr<LogFile>, Error> Open(const std::string& name) override {
    auto stored = RealFolder(path_).Open(name);
    if (!stored) return std::unexpected(stored.error());
    auto file = std::make_shared<File>();
    file->path = path_ + "/" + name;
    file->stored = *std::move(stored);
    if (!lock_.held()) return file;
    file->writer = open(file->path.c_str(), O_WRONLY | O_DSYNC | O_CLOEXEC);
    if (file->writer < 0) return FailedCall(errno, "open", file->path);
    file->is_direct = fcntl(file->writer, F_SETFL, O_DIRECT) == 0;
    return file;
  }

  [[nodiscard]] std::expected<std::shared_ptr<LogFile>, Error> Create(const std::string& name,
                                                                      std::uint64_t bytes) override {
    return Make(name, bytes, Blocks::kWritten);
  }

  [[nodiscard]] std::expected<std::shared_ptr<LogFile>, Error> Reserve(const std::string& name,
                                                                       std::uint64_t bytes) override {
    auto file = Make(name, bytes, Blocks::kReserved);
    if (file) static_cast<File&>(**file).reserved_from = 0;
    return file;
  }

  [[nodiscard]] Result Remove(const std::string& name) override {
    const std::string path = path_ + "/" + name;
    if (unlink(path.c_str()) != 0 && errno != ENOENT) return FailedCall(errno, "remove", path);
    return SyncPath(path_);
  }

  // Asking the file system for each write would cost as much as the rest of it.
  [[nodiscard]] std::optional<std::uint64_t> FreeBytes() const override {
    if (const auto now = std::chrono::steady_clock::now(); now >= ask_again_) {
      ask_again_ = now + std::chrono::milliseconds(100);
      free_bytes_ = FreeDiskBytes(path_);
    }
    return free_bytes_;
  }

  [[nodiscard]] Error Explain(Error error, std::uint64_t needed) const override {
    return ExplainSpace(std::move(error), path_, needed);
  }

  [[nodiscard]] bool BeginWrite(LogFile& file, std::uint64_t at, std::string_view bytes, Written& done) override {
    written_ = &static_cast<const File&>(file);
    if (watched_ == 0 || !written_->is_direct) return false;
    // io_submit would wait for the file system's journal.
    if (at + bytes.size() > written_->reserved_from) return false;
    control_.aio_fildes = static_cast<std::uint32_t>(written_->writer);
    control_.aio_lio_opcode = IOCB_CMD_PWRITE;
    control_.aio_buf = reinterpret_cast<std::uint64_t>(bytes.data());
    control_.aio_nbytes = bytes.size();
    control_.aio_offset = static_cast<std::int64_t>(at);
    control_.aio_flags = IOCB_FLAG_RESFD;
    control_.aio_resfd = static_cast<std::uint32_t>(event_);
    if (iocb* list = &control_; syscall(SYS_io_submit, context_, 1, &list) != 1) return false;
    done_ = std::move(done);
    loop_->NoteDiskWrite();
    return true;
  }

  [[nodiscard]] Result FinishWrite() override {
    done_ = nullptr;
    io_event ended{};
    while (syscall(SYS_io_getevents, context_, 1, 1, &ended, nullptr) != 1) CHECK_EQ(errno, EINTR);
    if (std::cmp_equal(ended.res, control_.aio_nbytes)) return {};
    return FailedCall(ended.res < 0 ? static_cast<int>(-ended.res) : ENOSPC, "write", written_->path);
  }

 private:
  [[nodiscard]] std::expected<std::shared_ptr<LogFile>, Error> Make(const std::string& name, std::uint64_t bytes,
                                                                    Blocks blocks) {
    const std::string path = path_ + "/" + name;
    const std::string draft = path + kDraftSuffix;
    if (auto made = MakeZeros(draft, bytes, blocks); !made) return std::unexpected(made.error());
    if (rename(draft.c_str(), path.c_str()) != 0) return FailedCall(errno, "rename", draft);
    if (auto synced = SyncPath(path_); !synced) return std::unexpected(synced.error());
    return Open(name);
  }

  void OnReady(std::uint32_t /*events*/) override {
    if (Written done = std::exchange(done_, nullptr)) done(FinishWrite());
  }

  const std::string path_;
  EpollLoop* const loop_;
  LogLock lock_;  // held: the files may be written to
  mutable std::chrono::steady_clock::time_point ask_again_;
  mutable std::optional<std::uint64_t> free_bytes_;

  aio_context_t context_ = 0;
  int event_ = -1;  // tells the loop that a write has ended
  WatchedFile watched_ = 0;
  // The write that was begun.
  const File* written_ = nullptr;
  iocb control_{};
  Written done_;
};

}  // namespace

std::expected<std::shared_ptr<LogDisk>, Error> OpenLogDirectory(const std::string& path, LogUse use, EpollLoop* loop) {
  auto directory = std::make_shared<LogDirectory>(path, loop);
  if (use == LogUse::kRead) return directory;
  if (auto taken = directory->TakeForWriting(); !taken) return std::unexpected(taken.error());
  return directory;
}

}  // namespace metasrv::io
