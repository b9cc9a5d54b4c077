#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/real/log/log_directory.h"
#include "io/real/log/log_record.h"

namespace metasrv::io {

// How records lie in a file (docs/internals/storage.md, "The log's files"). A sector is the unit that a disk writes
// whole or not at all. So it is of this write, of an earlier one, empty, or damaged; a disk that lost power leaves the
// first three.
inline constexpr std::size_t kSectorRoom = 496;
struct Sector {
  std::array<char, kSectorRoom> content;
  std::uint64_t write;    // from 1 on; 0: the sector is empty
  std::uint32_t opening;  // of the log: a write that was never finished leaves its number to the next opening
  std::uint32_t sum;      // CRC-32C of the sector's place in the file and of all that stands before it
};
inline constexpr std::size_t kSectorBytes = sizeof(Sector);
static_assert(kSectorBytes == 512);

inline constexpr std::size_t kBlockSectors = kBlockBytes / kSectorBytes;
struct alignas(kBlockBytes) Block : std::array<Sector, kBlockSectors> {};

[[nodiscard]] constexpr std::uint64_t SectorsFor(std::uint64_t record_bytes) {
  return (record_bytes + kSectorRoom - 1) / kSectorRoom;
}
[[nodiscard]] constexpr std::uint64_t BlocksFor(std::uint64_t record_bytes) {
  return (SectorsFor(record_bytes) + kBlockSectors - 1) / kBlockSectors;
}

// Puts a record into sectors, of which the first is the `place`-th of its file. The rest of the last block is empty.
[[nodiscard]] std::vector<Block> Seal(std::string_view record, std::uint64_t write, std::uint32_t opening,
                                      std::uint64_t place);

// A file of the log. It is not reused while a reader shares it.
struct LogSegment {
  std::string name;
  std::shared_ptr<const StoredFile> file;
  std::uint64_t first_write = 0;  // 0: it was never written to
  bool is_sound = true;           // false: nothing may be written to it any more

  [[nodiscard]] std::uint64_t sectors() const { return file->size() / kSectorBytes; }
  // The error for a sector that makes the log unreadable, and `why` it does.
  [[nodiscard]] Error Corrupt(std::uint64_t place, const std::string& why) const;
};
using SharedSegment = std::shared_ptr<LogSegment>;

// Reads sectors of one file, mostly in their order.
class SegmentReader {
 public:
  explicit SegmentReader(SharedSegment segment) : segment_(std::move(segment)) {}

  // Errors: kIo; kCorrupt when it is damaged.
  [[nodiscard]] std::expected<Sector, Error> At(std::uint64_t place);
  // The record of `write`, if it begins at `place` and was finished. Errors: kIo; kCorrupt when it is damaged.
  [[nodiscard]] std::expected<std::optional<LogRecord>, Error> Record(std::uint64_t place, std::uint64_t write,
                                                                      Payloads payloads);
  [[nodiscard]] const SharedSegment& segment() const { return segment_; }

 private:
  SharedSegment segment_;
  std::string window_;  // what was read ahead, from window_at_ on
  std::uint64_t window_at_ = 0;
};

}  // namespace metasrv::io
