// Fuzzes the recovery of the raft log (stores/log/log_recovery.h) with arbitrary sectors. Recovery must either report
// corruption, or return a log that can be read, written to, and recovered again with the same entries.
//
// Random bytes almost never have valid checksums, so the harness computes them. For each sector, the input has one byte
// of flags followed by the sector's content.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/check.h"
#include "io/files.h"
#include "io/sim/disk/inline_workers.h"
#include "io/sim/disk/sim_file_system.h"
#include "stores/log/log_recovery.h"
#include "stores/log/log_sectors.h"
#include "stores/log/log_tail.h"

namespace metasrv::io {
namespace {

constexpr std::size_t kSectorsMax = 64;
// Flags of a sector: it begins a new file; it is corrupted after its checksum was computed.
enum : std::uint8_t { kNextFile = 0x40, kCorruptSector = 0x80 };

// Encodes one sector. Bits 0 to 3 of `kind` are the number of the write that produced it, and 0 gives an empty sector.
// Bit 4 selects one of two openings of the log.
std::string SectorOf(std::uint8_t kind, std::string_view content, std::uint64_t sector_index) {
  if ((kind & 15U) == 0) return std::string(stores::kSectorBytes, '\0');
  std::string record(content);
  record.resize(stores::kSectorPayloadBytes);
  std::string sector(
      reinterpret_cast<const char*>(stores::SplitIntoSectors(record, kind & 15U, kind & 16U, sector_index).data()),
      stores::kSectorBytes);
  if ((kind & kCorruptSector) != 0) ++sector[100];
  return sector;
}

void Fill(std::string_view input, FileSystem& disk) {
  std::vector<std::string> files;
  for (std::size_t sectors = 0; !input.empty() && sectors < kSectorsMax; ++sectors) {
    const auto kind = static_cast<std::uint8_t>(input.front());
    if (files.empty() || (kind & kNextFile) != 0) files.emplace_back();
    files.back() +=
        SectorOf(kind, input.substr(1, stores::kSectorPayloadBytes), files.back().size() / stores::kSectorBytes);
    input.remove_prefix(std::min(input.size(), 1 + stores::kSectorPayloadBytes));
  }
  for (std::size_t i = 0; i < files.size(); ++i) {
    files[i].resize((files[i].size() + stores::kBlockBytes - 1) / stores::kBlockBytes * stores::kBlockBytes, '\0');
    CHECK(ReplaceFile(disk, std::to_string(i + 1) + std::string(stores::kSegmentSuffix), files[i]).has_value());
  }
}

std::string EntriesOf(const stores::StoredLog& log) {
  std::string text;
  for (stores::StoredEntries entries(log, log.metadata.extent.first, log.metadata.extent.end); !entries.AtEnd();) {
    const auto entry = entries.Next();
    CHECK(entry.has_value());
    text += ToString(entry->id) + " " + std::to_string(entry->ByteSize()) + " ";
  }
  return text;
}

void Check(std::string_view input) {
  SimFileSystem disk(1);
  Fill(input, disk);
  const auto directory = stores::LogDirectory::Open(disk, "/", stores::LogUse::kWrite).value();
  auto found = stores::RecoverLog(*directory);
  if (!found) {
    CHECK(found.error().kind == ErrorKind::kCorrupt);
    return;
  }
  const std::string before = EntriesOf(*found);
  for (const stores::SharedSegment& file : found->TakeSurplusFiles(stores::kBlockBytes, std::nullopt)) {
    CHECK(directory->Remove(file->name).has_value());
  }
  std::vector<stores::LogChange> changes(1);
  changes.front().batch.hard_state = HardState{.term = Term(77), .voted_for = NodeId(1)};
  changes.front().after = found->metadata.extent;
  stores::LogTail tail(*std::move(found), *directory, {stores::kBlockBytes, 99}, InlineWorkers().Start("log-files"));
  CHECK(tail.Write(changes).has_value());
  tail.CompleteWrite(changes, std::nullopt);
  const auto again = stores::RecoverLog(*directory);
  CHECK_EQ(again ? std::string() : again.error().detail, "");
  CHECK_EQ(EntriesOf(*again), before);
  CHECK(again->metadata.rest.hard_state->term == Term(77));
}

}  // namespace
}  // namespace metasrv::io

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  metasrv::io::Check({reinterpret_cast<const char*>(data), size});
  return 0;
}
