#include "ctl/files/backup_file.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>
#include <vector>

#include "common/result.h"
#include "common/space_text.h"
#include "ctl/files/knobs.h"
#include "ctl/files/packing.h"
#include "ctl/files/text_encoding.h"
#include "io/files.h"

namespace metasrv::ctl {
namespace {

using Status = std::expected<void, std::string>;
using OpenedSink = std::expected<std::unique_ptr<ByteSink>, std::string>;

// Decoding a line takes so much memory for each byte (the JSON parser's index and copies), and for each object.
constexpr std::uint64_t kMemoryPerByte = 10;
constexpr std::uint64_t kMemoryPerObject = 256;
// The program and its stores.
constexpr std::uint64_t kMemoryBesideALine = std::uint64_t{256} << 20U;
constexpr std::string_view kBlanks = " \t\r";
constexpr const char* kDraftSuffix = ".partial";
// Linux follows no longer chain of symbolic links.
constexpr int kLinksMax = 40;

std::unexpected<std::string> CanNot(const std::string& what, const io::Error& error) {
  return std::unexpected("can not " + what + ": " + std::strerror(error.code));
}

// After a write of `bytes` to the file `name`, which is called `shown`, has failed with the errno `code`.
std::unexpected<std::string> NotWritten(io::FileSystem& files, int code, const std::string& shown,
                                        const std::string& name, std::size_t bytes) {
  std::string text = "can not write to " + shown + (code != 0 ? std::string(": ") + std::strerror(code) : "");
  if (code != ENOSPC && code != EDQUOT) return std::unexpected(std::move(text));
  const auto free = files.FreeBytes(name);
  return std::unexpected(text + "; " + DescribeFullDisk(name, free ? std::optional(*free) : std::nullopt, bytes) +
                         ", or export to another disk");
}

std::uint64_t MemoryForALine(const client::MemoryLimit& limit) {
  return limit.bytes - std::min(limit.bytes / 2, kMemoryBesideALine);
}

class StreamSource final : public ByteSource {
 public:
  StreamSource(std::istream& stream, std::string name, std::shared_ptr<std::uint64_t> bytes_read)
      : stream_(stream), name_(std::move(name)), bytes_read_(std::move(bytes_read)) {}

  std::expected<std::size_t, std::string> Read(std::span<char> to) override {
    const auto count = ReadSome(stream_, to, name_);
    *bytes_read_ += count.value_or(0);
    return count;
  }

 private:
  std::istream& stream_;
  std::string name_;
  std::shared_ptr<std::uint64_t> bytes_read_;
};

class FileSource final : public ByteSource {
 public:
  FileSource(std::unique_ptr<io::File> file, std::string name, std::shared_ptr<std::uint64_t> bytes_read)
      : file_(std::move(file)), name_(std::move(name)), bytes_read_(std::move(bytes_read)) {}

  std::expected<std::size_t, std::string> Read(std::span<char> to) override {
    const auto count = file_->ReadSome(*bytes_read_, to);
    if (!count) return CanNot("read " + name_, count.error());
    *bytes_read_ += *count;
    return *count;
  }

 private:
  std::unique_ptr<io::File> file_;
  std::string name_;
  std::shared_ptr<std::uint64_t> bytes_read_;
};

class StreamSink final : public ByteSink {
 public:
  StreamSink(io::FileSystem& files, std::ostream& stream) : files_(files), stream_(stream) {}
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
    return stream_ ? Status() : NotWritten(files_, errno, "standard output", "/dev/stdout", bytes);
  }

  io::FileSystem& files_;
  std::ostream& stream_;
};

// Writes to an open file, pipe or device.
class DirectSink final : public ByteSink {
 public:
  DirectSink(io::FileSystem& files, std::unique_ptr<io::File> file, std::string name)
      : files_(files), file_(std::move(file)), name_(std::move(name)) {}

  Status Write(std::string_view bytes) override {
    const auto written = io::WriteAll(*file_, size_, bytes);
    if (!written) return NotWritten(files_, written.error().code, name_, name_, bytes.size());
    size_ += bytes.size();
    return {};
  }
  Status Finish() override {
    const auto synced = file_->Sync();
    if (synced || synced.error().code == EINVAL || synced.error().code == EROFS) return {};  // a pipe or a device
    return NotWritten(files_, synced.error().code, name_, name_, 1);
  }

  [[nodiscard]] io::File& file() { return *file_; }

 private:
  io::FileSystem& files_;
  const std::unique_ptr<io::File> file_;
  const std::string name_;
  std::uint64_t size_ = 0;
};

std::unexpected<std::string> Busy(const std::string& db) {
  return std::unexpected("another export is writing to " + db);
}

// Locks `file` against other exports to `db`. Fails also when one of them has renamed it since it was opened as `name`.
Status Claim(io::File& file, const std::string& name, const std::string& db) {
  auto is_mine = file.TryLock(io::LockKind::kOpenFile);
  if (is_mine.value_or(false)) is_mine = file.IsAt(name);
  if (!is_mine) return CanNot("lock " + name, is_mine.error());
  return *is_mine ? Status() : Busy(db);
}

OpenedSink OpenDevice(io::FileSystem& files, const std::string& name) {
  auto file = files.Open(name, {.write = true, .sequential = true});
  if (!file) return CanNot("write to " + name, file.error());
  return std::make_unique<DirectSink>(files, *std::move(file), name);
}

// Empties an existing file, but only once it is locked.
OpenedSink OpenInPlace(io::FileSystem& files, const std::string& name) {
  auto file = files.Open(name, {.write = true, .sequential = true});
  if (!file) return CanNot("write to " + name, file.error());
  RETURN_IF_ERROR(Claim(**file, name, name));
  const auto emptied = files.Open(name, {.write = true, .truncate = true, .sequential = true});
  if (!emptied) return CanNot("write to " + name, emptied.error());
  return std::make_unique<DirectSink>(files, *std::move(file), name);
}

// Errors of rename(2) that say that the target cannot be replaced: it is a mount of its own in a container, or it
// belongs to another user in /tmp, or the file system has no rename. After any other error the old file stays.
bool ForbidsReplacing(int code) {
  return code == EBUSY || code == EXDEV || code == EPERM || code == EACCES || code == EEXIST || code == ENOSYS ||
         code == EOPNOTSUPP;
}

// A file under a provisional name until it is complete.
class DraftSink final : public ByteSink {
 public:
  DraftSink(io::FileSystem& files, std::unique_ptr<io::File> file, std::string draft, std::string name)
      : files_(files), sink_(files, std::move(file), draft), draft_(std::move(draft)), name_(std::move(name)) {}

  Status Write(std::string_view bytes) override { return sink_.Write(bytes); }
  Status Finish() override {
    if (const auto synced = sink_.file().Sync(); !synced)
      return NotWritten(files_, synced.error().code, draft_, draft_, 1);
    const auto renamed = files_.Rename(draft_, name_);
    if (renamed) {
      const auto synced = io::SyncPath(files_, parent_);
      return synced ? Status() : CanNot("write to " + parent_, synced.error());
    }
    const Status copied =
        ForbidsReplacing(renamed.error().code) ? CopyOver() : CanNot("replace " + name_, renamed.error());
    if (!copied) return std::unexpected(copied.error() + "; the complete backup is in " + draft_);
    const auto removed = files_.Remove(draft_);
    return removed ? Status() : CanNot("remove " + draft_, removed.error());
  }

 private:
  // The draft is the only whole backup while the target is overwritten, so its name is made durable first. A directory
  // that this user may not read cannot be synced.
  Status CopyOver() {
    if (const auto synced = io::SyncPath(files_, parent_); !synced && synced.error().code != EACCES) {
      return CanNot("write to " + parent_, synced.error());
    }
    ASSIGN_OR_RETURN(const auto target, OpenInPlace(files_, name_));
    std::vector<char> block(knobs.file_block_bytes);
    for (std::uint64_t offset = 0;;) {
      const auto count = sink_.file().ReadSome(offset, block);
      if (!count) return CanNot("read the draft", count.error());
      if (*count == 0) return target->Finish();
      RETURN_IF_ERROR(target->Write({block.data(), *count}));
      offset += *count;
    }
  }

  io::FileSystem& files_;
  DirectSink sink_;
  const std::string draft_;
  const std::string name_;
  const std::string parent_ = io::ParentOf(name_);
};

// Where a name leads to when it is a link, so that the link stays, also one to a file that does not exist yet.
io::Result<std::string> Resolve(io::FileSystem& files, std::string name) {
  for (int links = 0; links <= kLinksMax; ++links) {
    ASSIGN_OR_RETURN(const auto info, files.Stat(name, io::Links::kDoNotFollow));
    if (info.kind != io::FileKind::kLink) return name;
    ASSIGN_OR_RETURN(const auto target, files.ReadLink(name));
    name = (target.starts_with('/') ? "" : name.substr(0, name.rfind('/') + 1)) + target;
  }
  return io::FailedCall(ELOOP, "resolve", name);
}

// Removes what a failed export left: a user who may read that file, or has it open, must not read the next backup.
Status RemoveLeftover(io::FileSystem& files, const std::string& draft, const std::string& db) {
  const auto file = files.Open(draft, {.write = true, .sequential = true});
  if (!file)
    return file.error().kind == io::ErrorKind::kNotFound ? Status() : CanNot("write to " + draft, file.error());
  RETURN_IF_ERROR(Claim(**file, draft, db));
  const auto removed = files.Remove(draft);
  return removed ? Status() : CanNot("remove " + draft, removed.error());
}

// `name`: where `db` leads to. `replaces`: a file is there.
OpenedSink OpenDraft(io::FileSystem& files, const std::string& db, const std::string& name, bool replaces) {
  const std::string draft = name + kDraftSuffix;
  RETURN_IF_ERROR(RemoveLeftover(files, draft, db));
  auto file =
      files.Open(draft, {.write = true, .create = true, .exclusive = true, .permissions = replaces ? 0600U : 0666U});
  if (!file && file.error().code == EEXIST) return Busy(db);
  if (!file) return NotWritten(files, file.error().code, draft, io::ParentOf(name), knobs.file_block_bytes);
  RETURN_IF_ERROR(Claim(**file, draft, db));
  if (replaces) {
    if (auto copied = (*file)->CopyAccessFrom(name); !copied) return CanNot("set the mode of " + draft, copied.error());
  }
  return std::make_unique<DraftSink>(files, *std::move(file), draft, name);
}

OpenedSink OpenSink(io::FileSystem& files, const std::string& db, std::string* partial_name) {
  const auto info = files.Stat(db, io::Links::kFollow);
  if (!info) return CanNot("write to " + db, info.error());
  const bool replaces = info->kind == io::FileKind::kFile;
  if (!replaces && info->kind != io::FileKind::kAbsent) return OpenDevice(files, db);
  const auto name = Resolve(files, db);
  if (!name) return CanNot("write to " + db, name.error());
  const auto has_draft = replaces ? files.MayCreateIn(io::ParentOf(*name)) : true;
  if (!has_draft) return CanNot("write to " + db, has_draft.error());
  *partial_name = *has_draft ? *name + kDraftSuffix : *name;
  return *has_draft ? OpenDraft(files, db, *name, replaces) : OpenInPlace(files, *name);
}

}  // namespace

std::expected<std::unique_ptr<BackupReader>, std::string> BackupReader::Open(io::FileSystem& files,
                                                                             const std::string& db,
                                                                             std::istream& otherwise,
                                                                             const client::SystemMemory& memory,
                                                                             std::size_t line_bytes_max) {
  std::unique_ptr<BackupReader> reader(new BackupReader);
  reader->name_ = db.empty() ? "<stdin>" : db;
  reader->line_bytes_max_ = line_bytes_max;
  reader->memory_ = memory.limit.value_or(client::MemoryLimit{memory.ram_bytes, "RAM"});
  std::unique_ptr<ByteSource> source;
  if (db.empty()) {
    source = std::make_unique<StreamSource>(otherwise, reader->name_, reader->bytes_read_);
  } else {
    auto file = files.Open(db, {.sequential = true});
    if (!file) return CanNot("open " + db, file.error());
    // Only the progress display uses the size.
    const auto info = files.Stat(db, io::Links::kFollow);
    if (info && info->kind == io::FileKind::kFile) reader->bytes_total_ = info->size;
    source = std::make_unique<FileSource>(*std::move(file), db, reader->bytes_read_);
  }
  ASSIGN_OR_RETURN(auto first, ReadFirst(*source, kMagicBytes));
  const Packing packing = PackingOfContent(first);
  const Packing named = PackingOfName(db);
  if (named != Packing::kNone && named != packing) {
    return std::unexpected(db + " does not hold " + std::string(ToString(named)) +
                           " data: copy the file again, or give it a name without this ending if it is plain text");
  }
  reader->source_ = DecodeSource(Unpack(packing, Prepend(std::move(first), std::move(source))));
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
  RETURN_IF_ERROR(CheckLength(end_ - begin_));
  if (begin_ > 0) {
    std::memmove(buffer_.get(), buffer_.get() + begin_, end_ - begin_);
    end_ -= std::exchange(begin_, 0);
  }
  const bool shrinks = capacity_ > knobs.kept_line_bytes && end_ < knobs.file_block_bytes;
  if ((shrinks || end_ == capacity_) &&
      !Resize(shrinks ? knobs.file_block_bytes : std::max(knobs.file_block_bytes, end_ + end_ / 4))) {
    return NoMemory("is longer than " + std::to_string(end_) + " bytes");
  }
  const auto read = source_->Read(std::span(buffer_.get() + end_, std::min(capacity_ - end_, knobs.file_block_bytes)));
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
      RETURN_IF_ERROR(CheckObjects(line));
      begin_ = static_cast<std::size_t>(found - buffer_.get()) + 1;
      ++lines_;
      return line;
    }
    const std::size_t kept = end_ - begin_;
    ASSIGN_OR_RETURN(const auto more, Fill());
    searched = begin_ + kept;
    if (more) continue;
    if (begin_ == end_) return std::nullopt;
    RETURN_IF_ERROR(CheckObjects({buffer_.get() + begin_, kept}));
    ends_within_a_line_ = true;
    ++lines_;
    return std::string_view(buffer_.get() + std::exchange(begin_, end_), kept);
  }
}

std::expected<std::unique_ptr<BackupWriter>, std::string> BackupWriter::Open(io::FileSystem& files,
                                                                             const std::string& db,
                                                                             std::ostream& otherwise) {
  std::unique_ptr<BackupWriter> writer(new BackupWriter);
  if (db.empty()) {
    writer->sink_ = std::make_unique<StreamSink>(files, otherwise);
    return writer;
  }
  ASSIGN_OR_RETURN(auto sink, OpenSink(files, db, &writer->partial_name_));
  writer->sink_ = Pack(PackingOfName(db), std::move(sink));
  return writer;
}

// Open reports the errors.
bool BackupWriter::EmptiesAtOnce(io::FileSystem& files, const std::string& db) {
  if (db.empty()) return false;
  const auto info = files.Stat(db, io::Links::kFollow);
  if (!info || info->kind != io::FileKind::kFile) return false;
  const auto name = Resolve(files, db);
  return name && !files.MayCreateIn(io::ParentOf(*name)).value_or(true);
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
  return block_.size() < knobs.file_block_bytes ? Status() : Flush();
}

std::expected<void, std::string> BackupWriter::Finish() {
  finished_ = true;
  RETURN_IF_ERROR(Flush());
  return sink_->Finish();
}

}  // namespace metasrv::ctl
