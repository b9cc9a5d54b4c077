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

#include "stores/log/log_directory.h"
#include "stores/log/log_record.h"

namespace metasrv::stores {

inline constexpr std::size_t kSectorPayloadBytes = 496;

// The unit in which records are stored (docs/internals/storage.md, "The log's files"). A disk writes a sector
// atomically. After a power cut a sector therefore belongs to the last write, belongs to an earlier one, or is empty.
// Anything else is corruption.
struct Sector {
  std::array<char, kSectorPayloadBytes> content;
  std::uint64_t write;  // the write's sequence number, from 1 on; 0: the sector is empty
  // A random number that is drawn when the log is opened. It distinguishes a torn write from the write that reuses its
  // sequence number after a restart.
  std::uint32_t open_nonce;
  std::uint32_t checksum;  // CRC-32C of the sector's index in the file and of the fields above
};
inline constexpr std::size_t kSectorBytes = sizeof(Sector);
static_assert(kSectorBytes == 512);

inline constexpr std::size_t kBlockSectors = kBlockBytes / kSectorBytes;
struct alignas(kBlockBytes) Block : std::array<Sector, kBlockSectors> {};

[[nodiscard]] constexpr std::uint64_t SectorsFor(std::uint64_t record_bytes) {
  return (record_bytes + kSectorPayloadBytes - 1) / kSectorPayloadBytes;
}
[[nodiscard]] constexpr std::uint64_t BlocksFor(std::uint64_t record_bytes) {
  return (SectorsFor(record_bytes) + kBlockSectors - 1) / kBlockSectors;
}

// Splits a record into checksummed sectors, starting at `sector_index` in its file. The rest of the last block is
// empty.
[[nodiscard]] std::vector<Block> SplitIntoSectors(std::string_view record, std::uint64_t write,
                                                  std::uint32_t open_nonce, std::uint64_t sector_index);

// One file of the log. The log does not reuse the file while a reader holds a pointer to it.
struct LogSegment {
  std::string name;
  std::shared_ptr<const io::StoredFile> file;
  std::uint64_t first_write = 0;  // the sequence number of the file's first write; 0: the file was never written
  bool is_writable = true;        // false: the file has a corrupt sector or a torn first write

  [[nodiscard]] std::uint64_t sectors() const { return file->size() / kSectorBytes; }
  // Returns the kCorrupt error for a sector of this file; `why` describes the defect.
  [[nodiscard]] io::Error Corrupt(std::uint64_t sector_index, const std::string& why) const;
};
using SharedSegment = std::shared_ptr<LogSegment>;

// Reads and verifies the sectors of one file, with a read-ahead buffer for sequential access.
class SegmentReader {
 public:
  explicit SegmentReader(SharedSegment segment) : segment_(std::move(segment)) {}

  // Returns the sector at `sector_index`. Errors: kIo; kCorrupt if the sector is corrupt or missing.
  [[nodiscard]] std::expected<Sector, io::Error> At(std::uint64_t sector_index);
  // Returns the record of `write`, or nullopt if it does not begin at `sector_index` or is torn. Errors: kIo; kCorrupt
  // if the record is corrupt.
  [[nodiscard]] std::expected<std::optional<LogRecord>, io::Error> Record(std::uint64_t sector_index,
                                                                          std::uint64_t write, Payloads payloads);
  [[nodiscard]] const SharedSegment& segment() const { return segment_; }

 private:
  SharedSegment segment_;
  std::string window_;  // the read-ahead buffer, which starts at the file offset `window_at_`
  std::uint64_t window_at_ = 0;
};

}  // namespace metasrv::stores
