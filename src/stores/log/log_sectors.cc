#include "stores/log/log_sectors.h"

#include <algorithm>
#include <cstddef>
#include <cstring>

#include "common/crc32c.h"
#include "common/result.h"
#include "stores/knobs.h"

namespace metasrv::stores {
namespace {

constexpr Sector kEmpty{};

std::uint32_t ChecksumOf(const Sector& sector, std::uint64_t sector_index) {
  const std::string_view where(reinterpret_cast<const char*>(&sector_index), sizeof sector_index);
  return Crc32c({reinterpret_cast<const char*>(&sector), offsetof(Sector, checksum)}, Crc32c(where));
}

}  // namespace

std::vector<Block> SplitIntoSectors(std::string_view record, std::uint64_t write, std::uint32_t open_nonce,
                                    std::uint64_t sector_index) {
  std::vector<Block> blocks(BlocksFor(record.size()));
  for (std::size_t i = 0; i < SectorsFor(record.size()); ++i) {
    Sector& sector = blocks[i / kBlockSectors][i % kBlockSectors];
    record.copy(sector.content.data(), kSectorPayloadBytes, i * kSectorPayloadBytes);
    sector.write = write;
    sector.open_nonce = open_nonce;
    sector.checksum = ChecksumOf(sector, sector_index + i);
  }
  return blocks;
}

io::Error LogSegment::Corrupt(std::uint64_t sector_index, const std::string& why) const {
  return {io::ErrorKind::kCorrupt, "raft log: sector " + std::to_string(sector_index) + " of " + name + " " + why};
}

std::expected<Sector, io::Error> SegmentReader::At(std::uint64_t sector_index) {
  if (sector_index >= segment_->sectors()) return std::unexpected(segment_->Corrupt(sector_index, "is missing"));
  const std::uint64_t at = sector_index * kSectorBytes;
  if (at < window_at_ || at >= window_at_ + window_.size()) {
    ASSIGN_OR_RETURN(window_, segment_->file->Read(at, std::min(knobs.log_window_bytes, segment_->file->size() - at)));
    window_at_ = at;
  }
  Sector sector;
  std::memcpy(&sector, &window_[at - window_at_], kSectorBytes);
  if (std::memcmp(&sector, &kEmpty, kSectorBytes) == 0 || sector.checksum == ChecksumOf(sector, sector_index))
    return sector;
  return std::unexpected(segment_->Corrupt(sector_index, "is corrupt"));
}

std::expected<std::optional<LogRecord>, io::Error> SegmentReader::Record(std::uint64_t sector_index,
                                                                         std::uint64_t write, Payloads payloads) {
  ASSIGN_OR_RETURN(const Sector& first, At(sector_index));
  if (first.write != write) return std::nullopt;
  std::uint32_t size = 0;
  std::memcpy(&size, first.content.data(), sizeof size);
  std::string bytes(first.content.data(), kSectorPayloadBytes);
  for (std::uint64_t at = sector_index + 1; at < sector_index + SectorsFor(size); ++at) {
    ASSIGN_OR_RETURN(const Sector& part, At(at));
    if (part.write == write && part.open_nonce == first.open_nonce)
      bytes.append(part.content.data(), kSectorPayloadBytes);
  }
  if (bytes.size() < size) return std::nullopt;
  if (auto record = DecodeRecord({bytes.data(), size}, payloads)) return record;
  return std::unexpected(segment_->Corrupt(sector_index, "begins a record that can not be read"));
}

}  // namespace metasrv::stores
