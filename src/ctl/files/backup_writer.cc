#include "ctl/files/backup_writer.h"

#include <cerrno>
#include <cstring>
#include <ostream>
#include <utility>
#include <vector>

#include "common/result.h"
#include "common/space_text.h"
#include "ctl/files/knobs.h"
#include "ctl/files/packing.h"
#include "ctl/files/unfinished.h"
#include "io/files.h"

namespace metasrv::ctl {
namespace {

using Status = std::expected<void, std::string>;
using OpenedSink = std::expected<std::unique_ptr<ByteSink>, std::string>;

constexpr const char* kStandardOutput = "/dev/stdout";
constexpr const char* kPartialSuffix = ".partial";
// Linux follows no longer chain of symbolic links.
constexpr int kLinksMax = 40;

// After a write of `bytes` to the file `name`, which is called `shown`, has failed with the errno `code`.
std::unexpected<std::string> NotWritten(io::FileSystem& files, int code, const std::string& shown,
                                        const std::string& name, std::size_t bytes) {
  std::string text = "can not write to " + shown + (code != 0 ? std::string(": ") + std::strerror(code) : "");
  if (code != ENOSPC && code != EDQUOT) return std::unexpected(std::move(text));
  const auto free = files.FreeBytes(name);
  return std::unexpected(text + "; " + DescribeFullDisk(name, free ? std::optional(*free) : std::nullopt, bytes) +
                         ", or export to another disk");
}

class StreamSink final : public ByteSink {
 public:
  StreamSink(io::FileSystem& files, std::ostream& stream) : files_(files), stream_(stream) {}
  Status Write(std::string_view bytes) override {
    errno = 0;
    stream_.write(bytes.data(), static_cast<std::streamsize>(bytes.size())).flush();
    return stream_ ? Status() : NotWritten(files_, errno, "standard output", kStandardOutput, bytes.size());
  }
  Status Finish() override { return {}; }

 private:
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

// Writes a regular file from its beginning, and marks a plain backup as unfinished until all of it is durable.
class RegularFileSink final : public ByteSink {
 public:
  RegularFileSink(io::FileSystem& files, std::unique_ptr<io::File> file, const std::string& name)
      : sink_(files, std::move(file), name), name_(name) {}

  Status Write(std::string_view bytes) override {
    if (std::exchange(is_empty_, false) && bytes.starts_with(kFinishedStart)) {
      is_marked_ = true;
      RETURN_IF_ERROR(sink_.Write(kUnfinishedStart));
      bytes.remove_prefix(kFinishedStart.size());
    }
    return sink_.Write(bytes);
  }
  Status Finish() override {
    RETURN_IF_ERROR(sink_.Finish());
    if (!is_marked_) return {};
    if (const auto written = io::WriteAll(file(), 0, kFinishedStart); !written) {
      return std::unexpected(CanNot("mark " + name_ + " as complete", written.error()).error() +
                             ". If its file system only appends, export to a compressed file or into a pipe");
    }
    return sink_.Finish();
  }

  [[nodiscard]] io::File& file() { return sink_.file(); }

 private:
  DirectSink sink_;
  const std::string name_;
  bool is_empty_ = true;
  bool is_marked_ = false;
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
  return EndWithinLines(std::make_unique<DirectSink>(files, *std::move(file), name));
}

// Empties an existing file, but only once it is locked.
OpenedSink OpenInPlace(io::FileSystem& files, const std::string& name) {
  auto file = files.Open(name, {.write = true});
  if (!file) return CanNot("write to " + name, file.error());
  RETURN_IF_ERROR(Claim(**file, name, name));
  const auto emptied = files.Open(name, {.write = true, .truncate = true, .sequential = true});
  if (!emptied) return CanNot("write to " + name, emptied.error());
  return std::make_unique<RegularFileSink>(files, *std::move(file), name);
}

// Errors of rename(2) that say that the target cannot be replaced: it is a mount of its own in a container, or it
// belongs to another user in /tmp, or the file system has no rename. After any other error the old file stays.
bool ForbidsReplacing(int code) {
  return code == EBUSY || code == EXDEV || code == EPERM || code == EACCES || code == EEXIST || code == ENOSYS ||
         code == EOPNOTSUPP;
}

// A file under a provisional name until it is complete.
class PartialFileSink final : public ByteSink {
 public:
  // `before_replacing` must outlive this object.
  PartialFileSink(io::FileSystem& files, std::unique_ptr<io::File> file, std::string partial, std::string name,
                  const BackupWriter::Step& before_replacing)
      : files_(files),
        sink_(files, std::move(file), partial),
        partial_(std::move(partial)),
        name_(std::move(name)),
        before_replacing_(before_replacing) {}

  Status Write(std::string_view bytes) override { return sink_.Write(bytes); }
  Status Finish() override {
    RETURN_IF_ERROR(sink_.Finish());
    if (before_replacing_) RETURN_IF_ERROR(before_replacing_());
    const auto renamed = files_.Rename(partial_, name_);
    if (renamed) {
      const auto synced = io::SyncPath(files_, parent_);
      return synced ? Status() : CanNot("write to " + parent_, synced.error());
    }
    const Status copied =
        ForbidsReplacing(renamed.error().code) ? CopyOver() : CanNot("replace " + name_, renamed.error());
    if (!copied) return std::unexpected(copied.error() + "; the complete backup is in " + partial_);
    const auto removed = files_.Remove(partial_);
    return removed ? Status() : CanNot("remove " + partial_, removed.error());
  }

 private:
  // The partial file is the only whole backup while the target is overwritten, so its name is made durable first. A
  // directory that this user may not read cannot be synced.
  Status CopyOver() {
    if (const auto synced = io::SyncPath(files_, parent_); !synced && synced.error().code != EACCES) {
      return CanNot("write to " + parent_, synced.error());
    }
    ASSIGN_OR_RETURN(const auto target, OpenInPlace(files_, name_));
    std::vector<char> block(knobs.file_block_bytes);
    for (std::uint64_t offset = 0;;) {
      const auto count = sink_.file().ReadSome(offset, block);
      if (!count) return CanNot("read " + partial_, count.error());
      if (*count == 0) return target->Finish();
      RETURN_IF_ERROR(target->Write({block.data(), *count}));
      offset += *count;
    }
  }

  io::FileSystem& files_;
  RegularFileSink sink_;
  const std::string partial_;
  const std::string name_;
  const BackupWriter::Step& before_replacing_;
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
Status RemoveLeftover(io::FileSystem& files, const std::string& partial, const std::string& db) {
  const auto file = files.Open(partial, {.write = true, .sequential = true});
  if (!file)
    return file.error().kind == io::ErrorKind::kNotFound ? Status() : CanNot("write to " + partial, file.error());
  RETURN_IF_ERROR(Claim(**file, partial, db));
  const auto removed = files.Remove(partial);
  return removed ? Status() : CanNot("remove " + partial, removed.error());
}

// `name`: where `db` leads to. `replaces`: a file is there.
OpenedSink OpenPartialFile(io::FileSystem& files, const std::string& db, const std::string& name, bool replaces,
                           const BackupWriter::Step& before_replacing) {
  const std::string partial = name + kPartialSuffix;
  RETURN_IF_ERROR(RemoveLeftover(files, partial, db));
  auto file =
      files.Open(partial, {.write = true, .create = true, .exclusive = true, .permissions = replaces ? 0600U : 0666U});
  if (!file && file.error().code == EEXIST) return Busy(db);
  if (!file) return NotWritten(files, file.error().code, partial, io::ParentOf(name), knobs.file_block_bytes);
  RETURN_IF_ERROR(Claim(**file, partial, db));
  if (replaces) {
    if (auto copied = (*file)->CopyAccessFrom(name); !copied)
      return CanNot("set the mode of " + partial, copied.error());
  }
  return std::make_unique<PartialFileSink>(files, *std::move(file), partial, name, before_replacing);
}

OpenedSink OpenStandardOutput(const Terminal& terminal) {
  if (auto file = terminal.take_out_file ? terminal.take_out_file() : nullptr)
    return std::make_unique<RegularFileSink>(terminal.files, std::move(file), kStandardOutput);
  return EndWithinLines(std::make_unique<StreamSink>(terminal.files, terminal.out));
}

OpenedSink OpenSink(io::FileSystem& files, const std::string& db, const BackupWriter::Step& before_replacing,
                    std::string* partial_name) {
  const auto info = files.Stat(db, io::Links::kFollow);
  if (!info) return CanNot("write to " + db, info.error());
  const bool replaces = info->kind == io::FileKind::kFile;
  if (!replaces && info->kind != io::FileKind::kAbsent) return OpenDevice(files, db);
  const auto name = Resolve(files, db);
  if (!name) return CanNot("write to " + db, name.error());
  const auto has_partial = replaces ? files.MayCreateIn(io::ParentOf(*name)) : true;
  if (!has_partial) return CanNot("write to " + db, has_partial.error());
  *partial_name = *has_partial ? *name + kPartialSuffix : *name;
  return *has_partial ? OpenPartialFile(files, db, *name, replaces, before_replacing) : OpenInPlace(files, *name);
}

}  // namespace

std::expected<std::unique_ptr<BackupWriter>, std::string> BackupWriter::Open(const Terminal& terminal,
                                                                             const std::string& db) {
  std::unique_ptr<BackupWriter> writer(new BackupWriter(terminal.workers));
  ASSIGN_OR_RETURN(auto sink, db.empty()
                                  ? OpenStandardOutput(terminal)
                                  : OpenSink(terminal.files, db, writer->before_replacing_, &writer->partial_name_));
  writer->sink_ = Pack(PackingOfName(db), std::move(sink));
  return writer;
}

std::expected<std::string, std::string> BackupWriter::SetAside(io::FileSystem& files, const std::string& db) {
  const auto name = Resolve(files, db);
  if (!name) return CanNot("rename " + db, name.error());
  for (std::uint64_t number = 1;; ++number) {
    std::string kept = *name + ".kept-" + std::to_string(number);
    const auto info = files.Stat(kept, io::Links::kDoNotFollow);
    if (info && info->kind != io::FileKind::kAbsent) continue;
    io::Result<void> done = info ? files.Rename(*name, kept) : std::unexpected(info.error());
    if (done) done = io::SyncPath(files, io::ParentOf(kept));
    if (!done) return CanNot("rename " + db + " to " + kept, done.error());
    return kept;
  }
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
  std::string block = std::exchange(block_, {});
  block_.reserve(knobs.file_block_bytes + knobs.file_block_bytes / 4);
  return queue_.Add([this, block = std::move(block)] { return sink_->Write(block); });
}

std::expected<void, std::string> BackupWriter::Write(std::string_view line) {
  block_.append(line);
  block_.push_back('\n');
  return block_.size() < knobs.file_block_bytes ? Status() : Flush();
}

std::expected<void, std::string> BackupWriter::Finish(Step before_replacing) {
  before_replacing_ = std::move(before_replacing);
  finished_ = true;
  RETURN_IF_ERROR(Flush());
  RETURN_IF_ERROR(queue_.Drain());
  return sink_->Finish();
}

}  // namespace metasrv::ctl
