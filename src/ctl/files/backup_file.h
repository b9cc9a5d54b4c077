#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <expected>
#include <istream>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>

#include "backup/file/format/parse.h"
#include "client/memory_limit.h"
#include "ctl/files/byte_stream.h"
#include "io/file_system.h"

namespace metasrv::ctl {

// A text that is read line by line while it is unpacked and decoded: from a file, or from standard input. zstd and gzip
// are known by their first bytes, other encodings than UTF-8 by theirs (text_encoding.h). Blank lines at the end are
// none. Holds one line and one block at a time.
class BackupReader {
 public:
  // `db`: the file; empty: `otherwise`. It and `files` outlive the reader. A line whose decoding would not
  // fit into `memory` is refused while it is read.
  // Errors: it can not be opened or read; a file named ".zst" or ".gz" holds something else.
  [[nodiscard]] static std::expected<std::unique_ptr<BackupReader>, std::string> Open(
      io::FileSystem& files, const std::string& db, std::istream& otherwise, const client::SystemMemory& memory,
      std::size_t line_bytes_max = backup::kLineBytesMax);

  // The next line without "\n", valid until the next call; none at the end.
  // Errors: it can not be read, or is damaged or cut short, or the line is too long, or more comes behind a blank one;
  // with the name of the file.
  [[nodiscard]] std::expected<std::optional<std::string_view>, std::string> Next();

  // As Next, but blank lines are lines like others.
  [[nodiscard]] std::expected<std::optional<std::string_view>, std::string> NextLine();

  // "<stdin>" or the file's name.
  [[nodiscard]] const std::string& name() const { return name_; }
  // How much of the file was read so far, 0 to 1; not known of a pipe.
  [[nodiscard]] std::optional<double> share_read() const {
    if (!bytes_total_) return std::nullopt;
    return static_cast<double>(*bytes_read_) / static_cast<double>(*bytes_total_);
  }
  // Whether the last line lacks its "\n", as when a text was cut short.
  [[nodiscard]] bool ends_within_a_line() const { return ends_within_a_line_; }

 private:
  BackupReader() = default;
  // Reads more behind what is there; false at the end.
  std::expected<bool, std::string> Fill();
  // Why the next line is too large.
  [[nodiscard]] std::expected<void, std::string> CheckLength(std::size_t bytes) const;
  [[nodiscard]] std::expected<void, std::string> CheckObjects(std::string_view line) const;
  [[nodiscard]] std::unexpected<std::string> NoMemory(const std::string& size) const;
  [[nodiscard]] bool Resize(std::size_t bytes);

  std::string name_;
  std::shared_ptr<std::uint64_t> bytes_read_ = std::make_shared<std::uint64_t>(0);
  std::optional<std::uint64_t> bytes_total_;
  std::unique_ptr<ByteSource> source_;
  std::size_t line_bytes_max_ = 0;
  std::uint64_t lines_ = 0;  // given out
  client::MemoryLimit memory_;
  // From realloc, which grows a large block without copying or touching it.
  std::unique_ptr<char, decltype(&std::free)> buffer_{nullptr, &std::free};
  std::size_t capacity_ = 0;
  std::size_t begin_ = 0;  // of what was read and not yet given out
  std::size_t end_ = 0;
  bool ends_within_a_line_ = false;
};

// A text that is written line by line and packed by the name of its file: ".zst", ".gz". A regular file gets its name
// when it is complete and durable; until then, and after a failure, the lines so far are in "<db>.partial", and what
// had the name before stays. A file that can not be replaced is written itself: at the end, or at once when its
// directory takes no other.
class BackupWriter {
 public:
  // `db`: the file; empty: `otherwise`, which gets plain text. It and `files` outlive the writer.
  [[nodiscard]] static std::expected<std::unique_ptr<BackupWriter>, std::string> Open(io::FileSystem& files,
                                                                                      const std::string& db,
                                                                                      std::ostream& otherwise);
  // Whether Open would empty the file `db`, because its directory takes no other.
  [[nodiscard]] static bool EmptiesAtOnce(io::FileSystem& files, const std::string& db);
  // Without Finish(): hands over the lines so far.
  ~BackupWriter();
  BackupWriter(const BackupWriter&) = delete;
  BackupWriter& operator=(const BackupWriter&) = delete;

  // Adds the "\n".
  [[nodiscard]] std::expected<void, std::string> Write(std::string_view line);
  // Called once, last.
  [[nodiscard]] std::expected<void, std::string> Finish();

  // Where the lines of a failed export are; empty for standard output.
  [[nodiscard]] const std::string& partial_name() const { return partial_name_; }

 private:
  BackupWriter() = default;
  [[nodiscard]] std::expected<void, std::string> Flush();

  std::string partial_name_;
  std::unique_ptr<ByteSink> sink_;
  std::string block_;
  bool finished_ = false;
};

}  // namespace metasrv::ctl
