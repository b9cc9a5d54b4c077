#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <expected>
#include <istream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "backup/format/parse.h"
#include "ctl/offline/streams/byte_stream.h"
#include "ctl/offline/streams/part_reader.h"
#include "io/file_system.h"
#include "io/system_memory.h"

namespace metasrv::ctl {

// A text that is read line by line while it is unpacked and decoded: from a file, or from standard input. zstd and gzip
// are known by their first bytes, other encodings than UTF-8 by theirs (text_encoding.h). Blank lines at the end are
// none. A binary backup reads as the lines that it stands for. Holds one line and one block at a time.
class BackupReader {
 public:
  // `db`: the file; empty: `otherwise`. It and `files` outlive the reader. A line whose decoding would not
  // fit into `memory` is refused while it is read.
  // Errors: it can not be opened or read; a file named ".zst" or ".gz" holds something else.
  [[nodiscard]] static std::expected<std::unique_ptr<BackupReader>, std::string> Open(
      io::FileSystem& files, const std::string& db, std::istream& otherwise, const io::SystemMemory& memory,
      std::size_t line_bytes_max = backup::kLineBytesMax);

  // The next line without "\n", valid until the next call; none at the end.
  // Errors: it can not be read, or is damaged or cut short, or the line is too long, or more comes behind a blank one;
  // with the name of the file.
  [[nodiscard]] std::expected<std::optional<std::string_view>, std::string> Next();

  // As Next, but blank lines are lines like others.
  [[nodiscard]] std::expected<std::optional<std::string_view>, std::string> NextLine();

  // Returns the reader of the parts if the backup is binary, and else null. Its errors lack the name of the file.
  [[nodiscard]] std::expected<PartReader*, std::string> Parts();

  // Makes the reader take a file that an export has not finished (unfinished.h). Must be called before the first line.
  void AcceptUnfinished() { accepts_unfinished_ = true; }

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
  [[nodiscard]] std::expected<void, std::string> CheckFinished();
  [[nodiscard]] std::expected<void, std::string> CheckLineEnds() const;
  // Why the next line is too large.
  [[nodiscard]] std::expected<void, std::string> CheckLength(std::size_t bytes) const;
  [[nodiscard]] std::expected<void, std::string> CheckObjects(std::string_view line) const;
  [[nodiscard]] std::unexpected<std::string> NoMemory(const std::string& size) const;
  [[nodiscard]] bool Resize(std::size_t bytes);

  std::string name_;
  std::shared_ptr<std::uint64_t> bytes_read_ = std::make_shared<std::uint64_t>(0);
  std::optional<std::uint64_t> bytes_total_;
  std::unique_ptr<ByteSource> source_;  // moves into `parts_` if the backup is binary
  bool is_form_known_ = false;
  std::optional<PartReader> parts_;
  std::size_t line_bytes_max_ = 0;
  std::uint64_t lines_ = 0;  // given out
  io::MemoryLimit memory_;
  // From realloc, which grows a large block without copying or touching it.
  std::unique_ptr<char, decltype(&std::free)> buffer_{nullptr, &std::free};
  std::size_t capacity_ = 0;
  std::size_t begin_ = 0;  // of what was read and not yet given out
  std::size_t end_ = 0;
  bool ends_within_a_line_ = false;
  bool accepts_unfinished_ = false;
};

}  // namespace metasrv::ctl
