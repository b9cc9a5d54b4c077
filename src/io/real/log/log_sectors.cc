#include "io/real/log/log_sectors.h"

#include <algorithm>
#include <cstddef>
#include <cstring>

#include "common/crc32c.h"
#include "common/result.h"
#include "io/real/knobs.h"

namespace metasrv::io {
namespace {

constexpr Sector kEmpty{};

std::uint32_t SumOf(const Sector& sector, std::uint64_t place) {
  const std::string_view where(reinterpret_cast<const char*>(&place), sizeof place);
  return Crc32c({reinterpret_cast<const char*>(&sector), offsetof(Sector, sum)}, Crc32c(where));
}

}  // namespace

std::vector<Block> Seal(std::string_view record, std::uint64_t write, std::uint32_t opening, std::uint64_t place) {
  std::vector<Block> blocks(BlocksFor(record.size()));
  for (std::size_t i = 0; i < SectorsFor(record.size()); ++i) {
    Sector& sector = blocks[i / kBlockSectors][i % kBlockSectors];
    record.copy(sector.content.data(), kSectorRoom, i * kSectorRoom);
    sector.write = write;
    sector.opening = opening;
    sector.sum = SumOf(sector, place + i);
  }
  return blocks;
}

Error LogSegment::Corrupt(std::uint64_t place, const std::string& why) const {
  return {ErrorKind::kCorrupt, "raft log: sector " + std::to_string(place) + " of " + name + " " + why};
}

std::expected<Sector, Error> SegmentReader::At(std::uint64_t place) {
  if (place >= segment_->sectors()) return std::unexpected(segment_->Corrupt(place, "is missing"));
  const std::uint64_t at = place * kSectorBytes;
  if (at < window_at_ || at >= window_at_ + window_.size()) {
    ASSIGN_OR_RETURN(window_, segment_->file->Read(at, std::min(knobs.log_window_bytes, segment_->file->size() - at)));
    window_at_ = at;
  }
  Sector sector;
  std::memcpy(&sector, &window_[at - window_at_], kSectorBytes);
  if (std::memcmp(&sector, &kEmpty, kSectorBytes) == 0 || sector.sum == SumOf(sector, place)) return sector;
  return std::unexpected(segment_->Corrupt(place, "is corrupt"));
}

std::expected<std::optional<LogRecord>, Error> SegmentReader::Record(std::uint64_t place, std::uint64_t write,
                                                                     Payloads payloads) {
  ASSIGN_OR_RETURN(const Sector& first, At(place));
  if (first.write != write) return std::nullopt;
  std::uint32_t size = 0;
  std::memcpy(&size, first.content.data(), sizeof size);
  std::string bytes(first.content.data(), kSectorRoom);
  for (std::uint64_t at = place + 1; at < place + SectorsFor(size); ++at) {
    ASSIGN_OR_RETURN(const Sector& part, At(at));
    if (part.write == write && part.opening == first.opening) bytes.append(part.content.data(), kSectorRoom);
  }
  if (bytes.size() < size) return std::nullopt;
  if (auto record = DecodeRecord({bytes.data(), size}, payloads)) return record;
  return std::unexpected(segment_->Corrupt(place, "begins a record that can not be read"));
}

}  // namespace metasrv::io
