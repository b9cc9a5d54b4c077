#include "ctl/backup_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <utility>
#include <vector>

#include "common/space_text.h"
#include "ctl/packing.h"
#include "ctl/text_encoding.h"

namespace metasrv::ctl {
namespace fs = std::filesystem;
namespace {

using Status = std::expected<void, std::string>;

constexpr std::size_t kBlockBytes = std::size_t{256} * 1024;
// After a line larger than this the room for it is given back.
constexpr std::size_t kKeptBytes = std::size_t{8} * 1024 * 1024;
// Decoding a line takes so much memory for each byte (the JSON parser's index and copies), and for each object.
constexpr std::uint64_t kMemoryPerByte = 10;
constexpr std::uint64_t kMemoryPerObject = 256;
// The program and its stores.
constexpr std::uint64_t kMemoryBesideALine = std::uint64_t{256} << 20U;
constexpr std::string_view kBlanks = " \t\r";

std::unexpected<std::string> Errno(const std::string& what) {
  return std::unexpected("can not " + what + ": " + std::strerror(errno));
}

// After a write of `bytes` to the file `name`, which is called `shown`, has failed.
std::unexpected<std::string> NotWritten(const std::string& shown, const std::string& name, std::size_t bytes) {
  const int reason = errno;
  std::string text = "can not write to " + shown + (reason != 0 ? std::string(": ") + std::strerror(reason) : "");
  if (reason != ENOSPC && reason != EDQUOT) return std::unexpected(std::move(text));
  std::error_code unknown;
  const fs::space_info space = fs::space(name, unknown);
  return std::unexpected(text + "; " +
                         DescribeFullDisk(name, unknown ? std::nullopt : std::optional(space.available), bytes) +
                         ", or export to another disk");
}

std::uint64_t MemoryForALine(const client::MemoryLimit& limit) {
  return limit.bytes - std::min(limit.bytes / 2, kMemoryBesideALine);
}

class StreamSource final : public ByteSource {
 public:
  StreamSource(std::istream* stream, std::unique_ptr<std::istream> owned, std::string name,
               std::shared_ptr<std::uint64_t> bytes_read)
      : stream_(stream), owned_(std::move(owned)), name_(std::move(name)), bytes_read_(std::move(bytes_read)) {}

  std::expected<std::size_t, std::string> Read(std::span<char> to) override {
    const auto count = ReadSome(*stream_, to, name_);
    *bytes_read_ += count.value_or(0);
    return count;
  }

 private:
  std::istream* stream_;
  std::unique_ptr<std::istream> owned_;
  std::string name_;
  std::shared_ptr<std::uint64_t> bytes_read_;
};

// The first bytes again, then the rest.
class RewoundSource final : public ByteSource {
 public:
  RewoundSource(std::string first, std::unique_ptr<ByteSource> rest)
      : first_(std::move(first)), rest_(std::move(rest)) {}

  std::expected<std::size_t, std::string> Read(std::span<char> to) override {
    if (given_ == first_.size()) return rest_->Read(to);
    const std::size_t count = std::min(to.size(), first_.size() - given_);
    std::copy_n(first_.data() + given_, count, to.data());
    given_ += count;
    return count;
  }

 private:
  std::string first_;
  std::size_t given_ = 0;
  std::unique_ptr<ByteSource> rest_;
};

class StreamSink final : public ByteSink {
 public:
  explicit StreamSink(std::ostream& stream) : stream_(stream) {}
  Status Write(std::string_view bytes) override {
    errno = 0;
    stream_.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
    return Outcome(bytes.size());
  }
  Status Finish() override {
    errno = 0;
    stream_.flush();
    return Outcome(1);
  }

 private:
  [[nodiscard]] Status Outcome(std::size_t bytes) const {
    return stream_ ? Status() : NotWritten("standard output", "/dev/stdout", bytes);
  }

  std::ostream& stream_;
};

Status WriteAll(int fd, std::string_view bytes, const std::string& name) {
  while (!bytes.empty()) {
    const ssize_t written = write(fd, bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return NotWritten(name, name, bytes.size());
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return {};
}

// What is there, written as it is.
class DirectSink final : public ByteSink {
 public:
  DirectSink(int fd, std::string name) : fd_(fd), name_(std::move(name)) {}
  ~DirectSink() override { close(fd_); }
  DirectSink(const DirectSink&) = delete;
  DirectSink& operator=(const DirectSink&) = delete;

  Status Write(std::string_view bytes) override { return WriteAll(fd_, bytes, name_); }
  Status Finish() override {
    const bool is_durable = fsync(fd_) == 0 || errno == EINVAL || errno == EROFS;  // pipes and devices have no disk
    return is_durable ? Status() : NotWritten(name_, name_, 1);
  }

 private:
  int fd_;
  std::string name_;
};

// Whether no other export has the file, and none has given it another name since it was opened.
bool IsMine(int fd, const std::string& name) {
  if (flock(fd, LOCK_EX | LOCK_NB) != 0) return false;
  struct stat opened {};
  struct stat named {};
  return fstat(fd, &opened) == 0 && stat(name.c_str(), &named) == 0 && opened.st_ino == named.st_ino;
}

std::unexpected<std::string> Busy(const std::string& db) {
  return std::unexpected("another export is writing to " + db);
}

// Opens an existing file to write it anew, or a pipe or device.
std::expected<std::unique_ptr<ByteSink>, std::string> OpenDirectly(const std::string& name) {
  const int fd = open(name.c_str(), O_WRONLY | O_CLOEXEC);
  if (fd < 0) return Errno("write to " + name);
  auto sink = std::make_unique<DirectSink>(fd, name);
  std::error_code unknown;
  if (!fs::is_regular_file(name, unknown)) return sink;
  if (!IsMine(fd, name)) return Busy(name);
  if (ftruncate(fd, 0) != 0) return Errno("write to " + name);
  return sink;
}

// A file under a provisional name until it is complete.
class FileSink final : public ByteSink {
 public:
  FileSink(int fd, std::string draft, std::string name) : fd_(fd), draft_(std::move(draft)), name_(std::move(name)) {}
  ~FileSink() override { close(fd_); }
  FileSink(const FileSink&) = delete;
  FileSink& operator=(const FileSink&) = delete;

  Status Write(std::string_view bytes) override { return WriteAll(fd_, bytes, draft_); }
  Status Finish() override {
    if (fsync(fd_) != 0) return NotWritten(draft_, draft_, 1);
    if (std::rename(draft_.c_str(), name_.c_str()) != 0) return CopyOver();
    const fs::path parent = fs::path(name_).parent_path();
    const int directory = open(parent.empty() ? "." : parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) return Errno("open " + parent.string());
    const bool synced = fsync(directory) == 0;
    close(directory);
    return synced ? Status() : Errno("write to " + parent.string());
  }

 private:
  // For a file that nothing may replace: a container has it as a mount of its own, or it is somebody else's in /tmp.
  Status CopyOver() {
    const auto failed = [this](const std::string& why) {
      return std::unexpected(why + "; the complete backup is in " + draft_);
    };
    auto target = OpenDirectly(name_);
    if (!target) return failed(target.error());
    std::vector<char> piece(kBlockBytes);
    off_t offset = 0;
    while (const ssize_t count = pread(fd_, piece.data(), piece.size(), offset)) {
      if (count < 0) return failed("can not read the draft: " + std::string(std::strerror(errno)));
      const std::string_view bytes(piece.data(), static_cast<std::size_t>(count));
      if (auto written = (*target)->Write(bytes); !written) return failed(written.error());
      offset += count;
    }
    if (auto finished = (*target)->Finish(); !finished) return failed(finished.error());
    return std::remove(draft_.c_str()) == 0 ? Status() : Errno("remove " + draft_);
  }

  int fd_;
  std::string draft_;
  std::string name_;
};

// Where a name leads to when it is a link, so that the link stays, also one to a file that does not exist yet.
// Requires: the links do not lead in a circle.
std::string Resolved(fs::path name) {
  std::error_code error;
  while (fs::is_symlink(name, error)) name = name.parent_path() / fs::read_symlink(name, error);
  return name.string();
}

// Whether files can get and change their names beside `name`.
bool CanHaveDrafts(const std::string& name) {
  const std::string directory = fs::path(name).parent_path().string();
  return faccessat(AT_FDCWD, directory.empty() ? "." : directory.c_str(), W_OK | X_OK, AT_EACCESS) == 0;
}

// Removes what a failed export left: whoever may read that, or has it open, is not to read the next one.
Status RemoveLeftover(const std::string& draft, const std::string& db) {
  const int fd = open(draft.c_str(), O_WRONLY | O_CLOEXEC);
  if (fd < 0) return errno == ENOENT ? Status() : Errno("write to " + draft);
  const bool is_mine = IsMine(fd, draft);
  const bool removed = is_mine && unlink(draft.c_str()) == 0;
  close(fd);
  if (!is_mine) return Busy(db);
  return removed ? Status() : Errno("remove " + draft);
}

// Gives a file the mode, and where the user may set them the group and the owner, of the one that it will replace.
Status TakeAccessOf(const struct stat& old, int fd, const std::string& draft) {
  constexpr auto kSame = static_cast<uid_t>(-1);
  mode_t mode = old.st_mode & (S_IRWXU | S_IRWXG | S_IRWXO);
  const bool has_group = fchown(fd, old.st_uid, old.st_gid) == 0 || fchown(fd, kSame, old.st_gid) == 0;
  // Another group gets what everybody has.
  if (!has_group) mode &= S_IRWXU | S_IRWXO | (mode & S_IRWXO) << 3U;
  return fchmod(fd, mode) == 0 ? Status() : Errno("set the mode of " + draft);
}

std::expected<std::unique_ptr<ByteSink>, std::string> OpenSink(const std::string& db, std::string* partial_name) {
  std::error_code error;
  const fs::file_status status = fs::status(db, error);
  if (!fs::status_known(status)) return std::unexpected("can not write to " + db + ": " + error.message());
  if (fs::exists(status) && !fs::is_regular_file(status)) return OpenDirectly(db);
  const std::string name = Resolved(db);
  if (fs::exists(status) && !CanHaveDrafts(name)) {
    *partial_name = name;
    return OpenDirectly(name);
  }
  *partial_name = name + ".partial";
  if (auto removed = RemoveLeftover(*partial_name, db); !removed) return std::unexpected(removed.error());
  struct stat old {};
  const bool replaces = stat(name.c_str(), &old) == 0;
  const int fd = open(partial_name->c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, replaces ? 0600 : 0666);
  if (fd < 0 && errno == EEXIST) return Busy(db);
  if (fd < 0) return NotWritten(*partial_name, fs::path(name).parent_path().string(), kBlockBytes);
  auto sink = std::make_unique<FileSink>(fd, *partial_name, name);
  if (!IsMine(fd, *partial_name)) return Busy(db);
  if (!replaces) return sink;
  if (auto taken = TakeAccessOf(old, fd, *partial_name); !taken) return std::unexpected(taken.error());
  return sink;
}

}  // namespace

std::expected<std::unique_ptr<BackupReader>, std::string> BackupReader::Open(const std::string& db,
                                                                             std::istream& otherwise,
                                                                             std::size_t line_bytes_max,
                                                                             const client::SystemMemory& memory) {
  std::unique_ptr<BackupReader> reader(new BackupReader);
  reader->name_ = db.empty() ? "<stdin>" : db;
  reader->line_bytes_max_ = line_bytes_max;
  reader->memory_ = memory.limit.value_or(client::MemoryLimit{memory.ram_bytes, "RAM"});
  std::unique_ptr<std::istream> file;
  if (!db.empty()) {
    file = std::make_unique<std::ifstream>(db, std::ios::binary);
    if (!*file) return Errno("open " + db);
    std::error_code unknown;
    const std::uint64_t size = fs::file_size(db, unknown);
    if (!unknown) reader->bytes_total_ = size;
  }
  std::istream* stream = file ? file.get() : &otherwise;
  std::unique_ptr<ByteSource> source =
      std::make_unique<StreamSource>(stream, std::move(file), reader->name_, reader->bytes_read_);
  auto first = ReadFirst(*source, kMagicBytes);
  if (!first) return std::unexpected(first.error());
  const Packing packing = PackingOfContent(*first);
  const Packing named = PackingOfName(db);
  if (named != Packing::kNone && named != packing) {
    return std::unexpected(db + " does not hold " + std::string(ToString(named)) +
                           " data: copy the file again, or give it a name without this ending if it is plain text");
  }
  reader->source_ =
      DecodeSource(Unpack(packing, std::make_unique<RewoundSource>(*std::move(first), std::move(source))));
  return reader;
}

std::unexpected<std::string> BackupReader::NoMemory(const std::string& size) const {
  return std::unexpected(name_ + ": line " + std::to_string(lines_ + 1) + " " + size +
                         ", which is the limit with the " + std::to_string(memory_.bytes >> 20U) + " MiB of " +
                         memory_.source + ": check that the file is a backup, or give this command more memory");
}

Status BackupReader::CheckLength(std::size_t bytes) const {
  if (bytes > line_bytes_max_) {
    return std::unexpected(name_ + ": line " + std::to_string(lines_ + 1) + " is longer than " +
                           std::to_string(line_bytes_max_) + " bytes: no meta service writes such a line");
  }
  const std::uint64_t bytes_max = MemoryForALine(memory_) / kMemoryPerByte;
  return bytes <= bytes_max ? Status() : NoMemory("is longer than " + std::to_string(bytes_max) + " bytes");
}

Status BackupReader::CheckObjects(std::string_view line) const {
  const std::uint64_t objects_max = MemoryForALine(memory_) / 2 / kMemoryPerObject;
  const bool fits = line.size() <= objects_max || std::cmp_less_equal(std::ranges::count(line, '{'), objects_max);
  return fits ? Status() : NoMemory("has more than " + std::to_string(objects_max) + " objects");
}

bool BackupReader::Resize(std::size_t bytes) {
  void* const moved = std::realloc(buffer_.get(), bytes);
  if (moved == nullptr) return false;
  static_cast<void>(buffer_.release());
  buffer_.reset(static_cast<char*>(moved));
  capacity_ = bytes;
  return true;
}

std::expected<bool, std::string> BackupReader::Fill() {
  if (auto fits = CheckLength(end_ - begin_); !fits) return std::unexpected(fits.error());
  if (begin_ > 0) {
    std::memmove(buffer_.get(), buffer_.get() + begin_, end_ - begin_);
    end_ -= std::exchange(begin_, 0);
  }
  const bool shrinks = capacity_ > kKeptBytes && end_ < kBlockBytes;
  if ((shrinks || end_ == capacity_) && !Resize(shrinks ? kBlockBytes : std::max(kBlockBytes, end_ + end_ / 4))) {
    return NoMemory("is longer than " + std::to_string(end_) + " bytes");
  }
  const auto read = source_->Read(std::span(buffer_.get() + end_, std::min(capacity_ - end_, kBlockBytes)));
  if (!read) return std::unexpected(name_ + ": " + read.error());
  end_ += *read;
  return *read > 0;
}

std::expected<std::optional<std::string_view>, std::string> BackupReader::Next() {
  std::uint64_t blank = 0;  // the first of the blank lines before this one
  while (true) {
    auto line = NextLine();
    if (!line || !*line) return line;
    if ((*line)->find_first_not_of(kBlanks) == std::string_view::npos) {
      ends_within_a_line_ = false;
      if (blank == 0) blank = lines_;
    } else if (blank != 0) {
      return std::unexpected(name_ +
                             ": a blank line, and the text goes on behind it: remove the line, or copy the text " +
                             "again if something is missing there (line " + std::to_string(blank) + ", column 1)");
    } else {
      return line;
    }
  }
}

std::expected<std::optional<std::string_view>, std::string> BackupReader::NextLine() {
  std::size_t searched = begin_;
  while (true) {
    const char* const from = buffer_.get() + searched;
    const char* const found =
        static_cast<const char*>(searched == end_ ? nullptr : std::memchr(from, '\n', end_ - searched));
    if (found != nullptr) {
      const std::string_view line(buffer_.get() + begin_, found);
      if (auto fits = CheckObjects(line); !fits) return std::unexpected(fits.error());
      begin_ = static_cast<std::size_t>(found - buffer_.get()) + 1;
      ++lines_;
      return line;
    }
    const std::size_t kept = end_ - begin_;
    const auto more = Fill();
    if (!more) return std::unexpected(more.error());
    searched = begin_ + kept;
    if (*more) continue;
    if (begin_ == end_) return std::nullopt;
    if (auto fits = CheckObjects({buffer_.get() + begin_, kept}); !fits) return std::unexpected(fits.error());
    ends_within_a_line_ = true;
    ++lines_;
    return std::string_view(buffer_.get() + std::exchange(begin_, end_), kept);
  }
}

std::expected<std::unique_ptr<BackupWriter>, std::string> BackupWriter::Open(const std::string& db,
                                                                             std::ostream& otherwise) {
  std::unique_ptr<BackupWriter> writer(new BackupWriter);
  if (db.empty()) {
    writer->sink_ = std::make_unique<StreamSink>(otherwise);
    return writer;
  }
  auto sink = OpenSink(db, &writer->partial_name_);
  if (!sink) return std::unexpected(sink.error());
  writer->sink_ = Pack(PackingOfName(db), *std::move(sink));
  return writer;
}

BackupWriter::~BackupWriter() {
  if (!finished_ && sink_) static_cast<void>(Flush());
}

std::expected<void, std::string> BackupWriter::Flush() {
  auto written = sink_->Write(block_);
  block_.clear();
  return written;
}

std::expected<void, std::string> BackupWriter::Write(std::string_view line) {
  block_.append(line);
  block_.push_back('\n');
  return block_.size() < kBlockBytes ? Status() : Flush();
}

std::expected<void, std::string> BackupWriter::Finish() {
  finished_ = true;
  if (auto written = Flush(); !written) return written;
  return sink_->Finish();
}

}  // namespace metasrv::ctl
