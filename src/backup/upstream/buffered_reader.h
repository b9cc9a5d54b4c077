#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "backup/knobs.h"
#include "io/stored_files.h"

namespace metasrv::backup {

// Reads consecutive values of unknown length from an upstream file, with one chunk of the file in memory.
class BufferedReader {
 public:
  // Reads the bytes [begin, end) of `file`.
  BufferedReader(std::shared_ptr<const io::StoredFile> file, std::uint64_t begin, std::uint64_t end)
      : file_(std::move(file)), at_(begin), end_(end) {}

  // Returns the file offset of the next value.
  [[nodiscard]] std::uint64_t at() const { return at_; }
  [[nodiscard]] bool AtEnd() const { return at_ == end_; }
  // Returns at least the next `bytes` bytes, or all that remain. The view is valid until the next call. Errors: kIo.
  [[nodiscard]] std::expected<std::string_view, io::Error> Peek(std::size_t bytes);
  // Requires: at least `bytes` bytes remain.
  void Skip(std::size_t bytes) { at_ += bytes; }
  // Returns the bytes of the value that Take has just read, whose length is `bytes`. The view is valid until the next
  // call.
  [[nodiscard]] std::string_view LastValue(std::size_t bytes) const {
    return std::string_view(buffer_).substr(at_ - bytes - buffer_offset_, bytes);
  }

  // Reads the next value. `parse(bytes)` returns the value and its length, nullopt if the value extends past `bytes`,
  // or an error. Take returns nullopt if the value extends past the end of the range.
  template <class Parse>
  auto Take(const Parse& parse) -> decltype(parse(std::string_view())) {
    for (std::size_t wanted = knobs.initial_record_bytes;; wanted *= 2) {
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
  std::string buffer_;  // the file's bytes from `buffer_offset_` on
  std::uint64_t buffer_offset_ = 0;
};

// Upstream stores a CRC-32 (IEEE) as a big-endian number of eight bytes.
inline constexpr std::size_t kChecksumBytes = 8;
[[nodiscard]] bool ChecksumMatches(std::string_view bytes, std::string_view checksum);
// Verifies the file range [begin, begin + bytes) against the checksum that follows it.
// Errors: kIo; kCorrupt if the checksum differs.
[[nodiscard]] std::expected<void, io::Error> VerifyChecksum(const io::StoredFile& file, std::uint64_t begin,
                                                            std::uint64_t bytes);

// Decodes a big-endian number. Requires: at most eight bytes.
[[nodiscard]] std::uint64_t BigEndian(std::string_view bytes);

}  // namespace metasrv::backup
