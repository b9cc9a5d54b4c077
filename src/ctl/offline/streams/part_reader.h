#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "backup/format/binary.h"
#include "ctl/offline/streams/byte_stream.h"

namespace metasrv::ctl {

// Reads the unpacked bytes of a binary backup, either as parts or as the lines of a JSON backup. Errors are texts for
// the operator: the backup cannot be read, is cut short or malformed, or needs a newer release.
class PartReader {
 public:
  // A part above `part_bytes_max` is refused before it is read.
  PartReader(std::unique_ptr<ByteSource> source, std::size_t part_bytes_max)
      : source_(std::move(source)), part_bytes_max_(part_bytes_max) {}

  // Returns nullopt after the end marker.
  [[nodiscard]] std::expected<std::optional<pb::BackupPart>, std::string> Next();
  // Returns the next line without "\n", which is valid until the next call, or nullopt at the end.
  [[nodiscard]] std::expected<std::optional<std::string_view>, std::string> NextLine();

 private:
  [[nodiscard]] std::expected<void, std::string> ReadFirstLine();
  // Returns nullopt if the bytes end before the size of another part.
  [[nodiscard]] std::expected<std::optional<std::size_t>, std::string> ReadSize();

  const std::unique_ptr<ByteSource> source_;
  const std::size_t part_bytes_max_;
  bool has_begun_ = false;
  bool has_ended_ = false;  // the last part was an end marker
  // Only NextLine() uses the following members.
  backup::LineParser parser_;
  backup::RowBlock block_;
  std::size_t next_row_ = 0;
  backup::Record record_;
  std::string line_;
};

}  // namespace metasrv::ctl
