#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "backup/file/knobs.h"
#include "io/stored_files.h"

namespace metasrv::backup {

// Reads values of unknown length one after the other, with a piece of their file in memory.
class PieceReader {
 public:
  // The bytes [begin, end) of `file`.
  PieceReader(std::shared_ptr<const io::StoredFile> file, std::uint64_t begin, std::uint64_t end)
      : file_(std::move(file)), at_(begin), end_(end) {}

  // Of the next value.
  [[nodiscard]] std::uint64_t at() const { return at_; }
  [[nodiscard]] bool AtEnd() const { return at_ == end_; }
  // At least `bytes` of what follows, or all of it. Valid until the next call. Errors: kIo.
  [[nodiscard]] std::expected<std::string_view, io::Error> Peek(std::size_t bytes);
  // Requires: so many bytes follow.
  void Skip(std::size_t bytes) { at_ += bytes; }
  // The last value that was taken, which had so many bytes. Valid until the next call.
  [[nodiscard]] std::string_view Taken(std::size_t bytes) const {
    return std::string_view(piece_).substr(at_ - bytes - piece_at_, bytes);
  }

  // Takes the next value. `parse(bytes)` gives a pair of the value and its length, none when it goes on behind `bytes`,
  // or an error. None: the value goes on behind the end.
  template <class Parse>
  auto Take(const Parse& parse) -> decltype(parse(std::string_view())) {
    for (std::size_t wanted = knobs.first_piece_bytes;; wanted *= 2) {
      const auto bytes = Peek(wanted);
      if (!bytes) return std::unexpected(bytes.error());
      auto parsed = parse(*bytes);
      if (!parsed) return parsed;
      if (*parsed) Skip((*parsed)->second);
      if (*parsed || bytes->size() < wanted) return parsed;
    }
  }

 private:
  std::shared_ptr<const io::StoredFile> file_;
  std::uint64_t at_;
  std::uint64_t end_;
  std::string piece_;  // from piece_at_ on
  std::uint64_t piece_at_ = 0;
};

// CRC-32 (IEEE) as databend-meta stores it: in eight bytes, the number's first byte first.
inline constexpr std::size_t kChecksumBytes = 8;
[[nodiscard]] bool ChecksumMatches(std::string_view bytes, std::string_view checksum);
// Over a part of a file that a checksum follows; `begin` counts from the file's begin.
// Errors: kIo, kCorrupt when the checksum is another one.
[[nodiscard]] std::expected<void, io::Error> CheckPart(const io::StoredFile& file, std::uint64_t begin,
                                                       std::uint64_t bytes);

// A number whose first byte comes first. Requires: at most eight bytes.
[[nodiscard]] std::uint64_t BigEndian(std::string_view bytes);

}  // namespace metasrv::backup
