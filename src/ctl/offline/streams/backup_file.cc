#include "ctl/offline/streams/backup_file.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "common/result.h"
#include "ctl/offline/streams/knobs.h"
#include "ctl/offline/streams/packing.h"
#include "ctl/offline/streams/text_encoding.h"
#include "ctl/offline/streams/unfinished.h"

namespace metasrv::ctl {
namespace {

using Status = std::expected<void, std::string>;

// Decoding a line takes so much memory for each byte (the JSON parser's index and copies), and for each object.
constexpr std::uint64_t kMemoryPerByte = 10;
constexpr std::uint64_t kMemoryPerObject = 256;
// The program and its stores.
constexpr std::uint64_t kMemoryBesideALine = std::uint64_t{256} << 20U;
constexpr std::size_t kHeaderBytesMax = 4096;
constexpr std::string_view kBlanks = " \t\r";

std::uint64_t MemoryForALine(const io::MemoryLimit& limit) {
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

}  // namespace

std::expected<std::unique_ptr<BackupReader>, std::string> BackupReader::Open(io::FileSystem& files,
                                                                             const std::string& db,
                                                                             std::istream& otherwise,
                                                                             const io::SystemMemory& memory,
                                                                             std::size_t line_bytes_max) {
  std::unique_ptr<BackupReader> reader(new BackupReader);
  reader->name_ = db.empty() ? "<stdin>" : db;
  reader->line_bytes_max_ = line_bytes_max;
  reader->memory_ = memory.limit.value_or(io::MemoryLimit{memory.ram_bytes, "RAM"});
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

std::expected<PartReader*, std::string> BackupReader::Parts() {
  if (!std::exchange(is_form_known_, true)) {
    auto first = ReadFirst(*source_, backup::kBinarySignature.size());
    if (!first) return std::unexpected(name_ + ": " + first.error());
    const bool is_binary = *first == backup::kBinarySignature;
    source_ = Prepend(*std::move(first), std::move(source_));
    if (is_binary)
      parts_.emplace(std::move(source_), std::min(line_bytes_max_, MemoryForALine(memory_) / kMemoryPerByte));
  }
  return parts_ ? &*parts_ : nullptr;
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

Status BackupReader::CheckFinished() {
  if (!std::string_view(buffer_.get(), end_).starts_with(kUnfinishedStart)) return {};
  if (!accepts_unfinished_) {
    return std::unexpected(name_ + ": the backup is cut short, because its export has not finished. Use another " +
                           "backup. `import` and `restore` take what it has with --allow-incomplete");
  }
  std::ranges::copy(kFinishedStart, buffer_.get());
  return {};
}

// No JSON text has "]\r[", so this is the end of the header's line. Only the buffer's beginning can hold it.
Status BackupReader::CheckLineEnds() const {
  const std::string_view start(buffer_.get(), std::min(end_, kHeaderBytesMax));
  if (!start.substr(0, start.find('\n')).contains("]\r[")) return {};
  return std::unexpected(name_ +
                         ": its lines end with a carriage return and no line feed: convert it with `tr '\\r' '\\n'`");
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
  ASSIGN_OR_RETURN(PartReader* const parts, Parts());
  if (parts != nullptr) {
    return parts->NextLine().transform_error([this](const std::string& error) { return name_ + ": " + error; });
  }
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
    if (lines_ == 0) RETURN_IF_ERROR(CheckFinished());
    if (lines_ == 0) RETURN_IF_ERROR(CheckLineEnds());
    searched = begin_ + kept;
    if (more) continue;
    if (begin_ == end_) return std::nullopt;
    RETURN_IF_ERROR(CheckObjects({buffer_.get() + begin_, kept}));
    ends_within_a_line_ = true;
    ++lines_;
    return std::string_view(buffer_.get() + std::exchange(begin_, end_), kept);
  }
}

}  // namespace metasrv::ctl
