#include "sim/storage/log_damage.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <vector>

#include "common/check.h"
#include "io/files.h"
#include "io/real/log/log_sectors.h"
#include "sim/storage/offline.h"

namespace metasrv::sim {
namespace {

struct WrittenSector {
  std::string path;
  std::uint64_t at = 0;
  io::Sector sector{};
};

std::string LogPath() { return io::DataPaths(io::JoinPath(kRaftDir, io::kMetaDirName)).log; }

std::vector<WrittenSector> WrittenSectors(io::FileSystem& files) {
  std::vector<WrittenSector> found;
  for (const std::string& name : io::ListIfPresent(files, LogPath()).value_or(std::vector<std::string>())) {
    if (!name.ends_with(io::kSegmentSuffix)) continue;
    WrittenSector next{io::JoinPath(LogPath(), name)};
    const std::string bytes = io::ReadFile(files, next.path, files.Stat(next.path, io::Links::kFollow)->size).value();
    for (; next.at + io::kSectorBytes <= bytes.size(); next.at += io::kSectorBytes) {
      std::memcpy(&next.sector, &bytes[next.at], io::kSectorBytes);
      if (next.sector.write != 0) found.push_back(next);
    }
  }
  return found;
}

void Overwrite(io::FileSystem& files, const WrittenSector& where, const io::Sector& sector) {
  const auto file = files.Open(where.path, {.write = true, .sync_writes = true});
  CHECK(file && io::WriteAll(**file, where.at, {reinterpret_cast<const char*>(&sector), io::kSectorBytes}));
}

}  // namespace

void DamageLogSomewhere(io::FileSystem& files, Prng& random) {
  const std::vector<WrittenSector> sectors = WrittenSectors(files);
  if (sectors.empty()) return;
  const WrittenSector& newest =
      *std::ranges::max_element(sectors, {}, [](const auto& one) { return one.sector.write; });
  const WrittenSector& victim = sectors[random.Below(sectors.size())];
  const std::uint64_t how = random.Below(4);
  if (how == 0 && victim.path != newest.path) return CHECK(files.Remove(victim.path).has_value());
  if (how == 1 && victim.sector.write < newest.sector.write) return Overwrite(files, victim, {});
  // A misdirected write.
  if (how == 2 && victim.at != newest.at) return Overwrite(files, victim, newest.sector);
  io::Sector flipped = victim.sector;
  flipped.content[random.Below(io::kSectorRoom)] ^= 1;
  Overwrite(files, victim, flipped);
}

void DamageLogForCertain(io::FileSystem& files) {
  CHECK(
      io::ReplaceFile(files, io::JoinPath(LogPath(), "9999999999.wal"), std::string(io::kBlockBytes, '?')).has_value());
}

}  // namespace metasrv::sim
