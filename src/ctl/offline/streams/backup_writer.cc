#include "ctl/offline/streams/backup_writer.h"

#include <cerrno>
#include <cstring>
#include <ostream>
#include <utility>
#include <vector>

#include "common/result.h"
#include "common/space_text.h"
#include "common/terminal_text.h"
#include "ctl/offline/streams/knobs.h"
#include "ctl/offline/streams/packing.h"
#include "ctl/offline/streams/unfinished.h"
#include "io/files.h"
#include "io/optional_steps.h"

namespace metasrv::ctl {
namespace {

using io::OptionalStep;
using Status = std::expected<void, std::string>;
using OpenedSink = std::expected<std::unique_ptr<ByteSink>, std::string>;

constexpr const char* kStandardOutput = "/dev/stdout";
constexpr const char* kPartialSuffix = ".partial";
constexpr io::OpenMode kNewPrivateFile = {.write = true, .create = true, .exclusive = true, .permissions = 0600};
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
    if (synced || io::IsMissing(OptionalStep::kSyncFile, synced.error())) return {};
    return NotWritten(files_, synced.error().code, name_, name_, 1);
  }

 private:
  io::FileSystem& files_;
  const std::unique_ptr<io::File> file_;
  const std::string name_;
  std::uint64_t size_ = 0;
};

OpenedSink OpenStream(io::FileSystem& files, const std::string& name, io::OpenMode mode) {
  mode.write = mode.sequential = true;
  auto file = files.Open(name, mode);
  if (!file) return CanNot("write to " + name, file.error());
  return EndWithinLines(std::make_unique<DirectSink>(files, *std::move(file), name));
}

// Writes a regular file from its beginning, and marks a plain backup as unfinished until all of it is durable. A file
// that can only be appended to is written like a pipe instead.
class RegularFileSink final : public ByteSink {
 public:
  RegularFileSink(io::FileSystem& files, std::unique_ptr<io::File> file, const std::string& name)
      : files_(files),
        file_(file.get()),
        sink_(std::make_unique<DirectSink>(files, std::move(file), name)),
        name_(name) {}

  Status Write(std::string_view bytes) override {
    if (std::exchange(is_empty_, false) && bytes.starts_with(kFinishedStart)) {
      RETURN_IF_ERROR(Mark());
      if (is_marked_) bytes.remove_prefix(1);
    }
    return sink_->Write(bytes);
  }
  Status Finish() override {
    RETURN_IF_ERROR(sink_->Finish());
    if (!is_marked_) return {};
    if (const auto written = io::WriteAll(*file_, 0, kFinishedStart); !written)
      return CanNot("mark " + name_ + " as complete", written.error());
    return sink_->Finish();
  }

  // Returns null if the file had to be opened again, for appending only.
  [[nodiscard]] const io::File* file() const { return file_; }

 private:
  // The first byte is written twice, which shows whether Finish will be able to take the mark away. A mounted bucket
  // gives up the open file after such a write, so it is opened again.
  Status Mark() {
    RETURN_IF_ERROR(sink_->Write(kFinishedStart.substr(0, 1)));
    const auto marked = io::WriteAll(*file_, 0, kUnfinishedStart.substr(0, 1));
    is_marked_ = marked.has_value();
    if (is_marked_) return {};
    if (!io::IsMissing(OptionalStep::kRewrite, marked.error()))
      return NotWritten(files_, marked.error().code, name_, name_, 1);
    file_ = nullptr;
    sink_.reset();
    ASSIGN_OR_RETURN(sink_, OpenStream(files_, name_, {.create = true, .truncate = true, .permissions = 0600}));
    return {};
  }

  io::FileSystem& files_;
  io::File* file_;  // belongs to `sink_`
  std::unique_ptr<ByteSink> sink_;
  const std::string name_;
  bool is_empty_ = true;
  bool is_marked_ = false;
};

std::unexpected<std::string> Busy(const std::string& db) {
  return std::unexpected("another export is writing to " + db);
}

// Fails if another export to `db` has removed or renamed `file` since it was opened as `name`.
Status CheckStillAt(const io::File& file, const std::string& name, const std::string& db) {
  const auto is_there = file.IsAt(name);
  if (!is_there) return CanNot("find " + name, is_there.error());
  return *is_there ? Status() : Busy(db);
}

// Locks `file` against other exports to `db`.
Status Claim(io::File& file, const std::string& name, const std::string& db) {
  const auto is_mine = io::TryLockIfPossible(file);
  if (!is_mine) return CanNot("lock " + name, is_mine.error());
  return *is_mine ? CheckStillAt(file, name, db) : Busy(db);
}

// Creates the file, or empties the existing one, but only once it is locked.
OpenedSink OpenInPlace(io::FileSystem& files, const std::string& name) {
  auto file = files.Open(name, {.write = true});
  const bool is_new = !file && file.error().kind == io::ErrorKind::kNotFound;
  if (is_new) file = files.Open(name, kNewPrivateFile);
  if (!file) return CanNot("write to " + name, file.error());
  RETURN_IF_ERROR(Claim(**file, name, name));
  if (!is_new) {
    const auto emptied = files.Open(name, {.write = true, .truncate = true, .sequential = true});
    if (!emptied) return CanNot("write to " + name, emptied.error());
  }
  return std::make_unique<RegularFileSink>(files, *std::move(file), name);
}

// Gives the new private `file` the mode and owner of `old`. It stays private if that fails, so a warning is enough.
void CopyAccess(const Terminal& terminal, io::File& file, const std::string& old) {
  if (const auto copied = file.CopyAccessFrom(old); !copied)
    PrintOneLine(terminal.err, "WARN: " + CanNot("keep the mode of " + old, copied.error()).error());
}

Status SyncParent(io::FileSystem& files, const std::string& name) {
  const std::string parent = io::ParentOf(name);
  const auto synced = io::SyncDirectoryIfPossible(files, parent);
  return synced ? Status() : CanNot("write to " + parent, synced.error());
}

// Writes the file `name` to `target`, and finishes that. `open` is that file, or null to have it opened.
Status Copy(io::FileSystem& files, const std::string& name, const io::File* open, ByteSink& target) {
  const auto reopened = open != nullptr ? nullptr : files.Open(name, {});
  if (!reopened) return CanNot("read " + name, reopened.error());
  const io::File& source = open != nullptr ? *open : **reopened;
  std::vector<char> block(knobs.file_block_bytes);
  for (std::uint64_t offset = 0;;) {
    const auto count = source.ReadSome(offset, block);
    if (!count) return CanNot("read " + name, count.error());
    if (*count == 0) return target.Finish();
    RETURN_IF_ERROR(target.Write({block.data(), *count}));
    offset += *count;
  }
}

// A file under a provisional name until it is complete.
class PartialFileSink final : public ByteSink {
 public:
  // `terminal` and `before_replacing` must outlive this object.
  PartialFileSink(const Terminal& terminal, std::unique_ptr<io::File> file, std::string partial, std::string name,
                  const BackupWriter::Step& before_replacing)
      : terminal_(terminal),
        sink_(files_, std::move(file), partial),
        partial_(std::move(partial)),
        name_(std::move(name)),
        before_replacing_(before_replacing) {}

  Status Write(std::string_view bytes) override { return sink_.Write(bytes); }
  Status Finish() override {
    RETURN_IF_ERROR(sink_.Finish());
    // Without locks, a later export may have put its own unfinished file under that name.
    if (sink_.file() != nullptr) RETURN_IF_ERROR(CheckStillAt(*sink_.file(), partial_, name_));
    if (before_replacing_) RETURN_IF_ERROR(before_replacing_());
    const auto renamed = files_.Rename(partial_, name_);
    if (renamed) return SyncParent(files_, name_);
    const Status copied = io::IsMissing(OptionalStep::kRename, renamed.error())
                              ? CopyOver()
                              : CanNot("replace " + name_, renamed.error());
    if (!copied) return std::unexpected(copied.error() + "; the complete backup is in " + partial_);
    if (const auto removed = files_.Remove(partial_); !removed)
      PrintOneLine(terminal_.err, "WARN: " + CanNot("remove " + partial_, removed.error()).error());
    return {};
  }

 private:
  // The partial file is the only whole backup while the target is overwritten, so its name is made durable first, and
  // that of a new target before it goes.
  Status CopyOver() {
    RETURN_IF_ERROR(SyncParent(files_, name_));
    ASSIGN_OR_RETURN(const auto target, OpenInPlace(files_, name_));
    RETURN_IF_ERROR(Copy(files_, partial_, sink_.file(), *target));
    return SyncParent(files_, name_);
  }

  const Terminal& terminal_;
  io::FileSystem& files_ = terminal_.files;
  RegularFileSink sink_;
  const std::string partial_;
  const std::string name_;
  const BackupWriter::Step& before_replacing_;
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
// Returns false if the file has to stay.
std::expected<bool, std::string> RemoveLeftover(io::FileSystem& files, const std::string& partial,
                                                const std::string& db) {
  const auto file = files.Open(partial, {.write = true, .sequential = true});
  if (file) RETURN_IF_ERROR(Claim(**file, partial, db));
  const io::Result<void> removed = file ? files.Remove(partial) : std::unexpected(file.error());
  if (removed || removed.error().kind == io::ErrorKind::kNotFound) return true;
  if (io::IsMissing(OptionalStep::kSecondFile, removed.error())) return false;
  return CanNot("remove " + partial, removed.error());
}

// `name`: where `db` leads to. `replaces`: a file is there. Returns null if there can be no partial file.
OpenedSink OpenPartialFile(const Terminal& terminal, const std::string& db, const std::string& name, bool replaces,
                           const BackupWriter::Step& before_replacing) {
  io::FileSystem& files = terminal.files;
  const std::string partial = name + kPartialSuffix;
  ASSIGN_OR_RETURN(const bool is_free, RemoveLeftover(files, partial, db));
  if (!is_free) return nullptr;
  auto file = files.Open(partial, kNewPrivateFile);
  if (!file && file.error().code == EEXIST) return Busy(db);
  if (!file && io::IsMissing(OptionalStep::kSecondFile, file.error())) return nullptr;
  if (!file) return NotWritten(files, file.error().code, partial, io::ParentOf(name), knobs.file_block_bytes);
  RETURN_IF_ERROR(Claim(**file, partial, db));
  if (replaces) CopyAccess(terminal, **file, name);
  return std::make_unique<PartialFileSink>(terminal, *std::move(file), partial, name, before_replacing);
}

// Stands in for a missing rename of `name` to `kept`.
Status KeepCopy(const Terminal& terminal, const std::string& name, const std::string& kept) {
  auto file = terminal.files.Open(kept, kNewPrivateFile);
  if (!file) return CanNot("rename or copy " + name + " to " + kept, file.error());
  CopyAccess(terminal, **file, name);
  RegularFileSink copy(terminal.files, *std::move(file), kept);
  return Copy(terminal.files, name, nullptr, copy);
}

OpenedSink OpenStandardOutput(const Terminal& terminal) {
  if (auto file = terminal.take_out_file ? terminal.take_out_file() : nullptr)
    return std::make_unique<RegularFileSink>(terminal.files, std::move(file), kStandardOutput);
  return EndWithinLines(std::make_unique<StreamSink>(terminal.files, terminal.out));
}

// Returns null instead of emptying an old file, unless `may_empty`.
OpenedSink OpenSink(const Terminal& terminal, const std::string& db, bool may_empty,
                    const BackupWriter::Step& before_replacing, std::string* partial_name) {
  io::FileSystem& files = terminal.files;
  const auto info = files.Stat(db, io::Links::kFollow);
  if (!info) return CanNot("write to " + db, info.error());
  const bool replaces = info->kind == io::FileKind::kFile;
  if (!replaces && info->kind != io::FileKind::kAbsent) return OpenStream(files, db, {});
  const auto name = Resolve(files, db);
  if (!name) return CanNot("write to " + db, name.error());
  ASSIGN_OR_RETURN(auto partial, OpenPartialFile(terminal, db, *name, replaces, before_replacing));
  *partial_name = partial ? *name + kPartialSuffix : *name;
  if (partial || (replaces && !may_empty)) return partial;
  if (const std::string leftover = *name + kPartialSuffix; io::Exists(files, leftover).value_or(false))
    PrintOneLine(terminal.err, "WARN: " + leftover + " cannot be removed, so " + *name + " is written in place");
  return OpenInPlace(files, *name);
}

}  // namespace

std::expected<std::unique_ptr<BackupWriter>, std::string> BackupWriter::Open(const Terminal& terminal,
                                                                             const std::string& db, OldFile old_file) {
  std::unique_ptr<BackupWriter> writer(new BackupWriter(terminal.workers));
  ASSIGN_OR_RETURN(auto sink, db.empty() ? OpenStandardOutput(terminal)
                                         : OpenSink(terminal, db, old_file == OldFile::kMayBeEmptied,
                                                    writer->before_replacing_, &writer->partial_name_));
  if (!sink) return nullptr;
  writer->sink_ = Pack(PackingOfName(db), std::move(sink));
  if (IsBinary(db)) writer->binary_.emplace();
  return writer;
}

std::expected<std::string, std::string> BackupWriter::SetAside(const Terminal& terminal, const std::string& db) {
  io::FileSystem& files = terminal.files;
  const auto name = Resolve(files, db);
  if (!name) return CanNot("rename " + db, name.error());
  for (std::uint64_t number = 1;; ++number) {
    std::string kept = *name + ".kept-" + std::to_string(number);
    const auto info = files.Stat(kept, io::Links::kDoNotFollow);
    if (info && info->kind != io::FileKind::kAbsent) continue;
    if (const auto renamed = info ? files.Rename(*name, kept) : std::unexpected(info.error()); !renamed) {
      if (!io::IsMissing(OptionalStep::kRename, renamed.error()))
        return CanNot("rename " + db + " to " + kept, renamed.error());
      RETURN_IF_ERROR(KeepCopy(terminal, *name, kept));
    }
    RETURN_IF_ERROR(SyncParent(files, kept));
    return kept;
  }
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
  if (binary_) {
    pb::BackupPart part;
    part.set_line(std::string(line));
    return Write(std::move(part)).transform([](std::uint64_t /*lines*/) {});
  }
  block_.append(line);
  block_.push_back('\n');
  return block_.size() < knobs.file_block_bytes ? Status() : Flush();
}

std::expected<std::uint64_t, std::string> BackupWriter::Write(pb::BackupPart part) {
  ASSIGN_OR_RETURN(const std::uint64_t lines, binary_->Add(std::move(part), block_));
  if (block_.size() >= knobs.file_block_bytes) RETURN_IF_ERROR(Flush());
  return lines;
}

std::expected<void, std::string> BackupWriter::Finish(Step before_replacing) {
  before_replacing_ = std::move(before_replacing);
  finished_ = true;
  if (binary_) binary_->Finish(block_);
  RETURN_IF_ERROR(Flush());
  RETURN_IF_ERROR(queue_.Drain());
  return sink_->Finish();
}

}  // namespace metasrv::ctl
