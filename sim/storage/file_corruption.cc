#include "sim/storage/file_corruption.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <vector>

#include "common/check.h"
#include "io/files.h"
#include "sim/storage/offline.h"
#include "stores/log/log_sectors.h"

namespace metasrv::sim {
namespace {

struct WrittenSector {
  std::string path;
  std::uint64_t at = 0;
  stores::Sector sector{};
};

std::string LogPath() { return stores::DataPaths(io::JoinPath(kRaftDir, stores::kMetaDirName)).log; }

std::vector<WrittenSector> WrittenSectors(io::FileSystem& files) {
  std::vector<WrittenSector> found;
  for (const std::string& name : io::ListIfPresent(files, LogPath()).value_or(std::vector<std::string>())) {
    if (!name.ends_with(stores::kSegmentSuffix)) continue;
    WrittenSector next{io::JoinPath(LogPath(), name)};
    const std::string bytes = io::ReadFile(files, next.path, files.Stat(next.path, io::Links::kFollow)->size).value();
    for (; next.at + stores::kSectorBytes <= bytes.size(); next.at += stores::kSectorBytes) {
      std::memcpy(&next.sector, &bytes[next.at], stores::kSectorBytes);
      if (next.sector.write != 0) found.push_back(next);
    }
  }
  return found;
}

void Overwrite(io::FileSystem& files, const WrittenSector& where, const stores::Sector& sector) {
  const auto file = files.Open(where.path, {.write = true, .sync_writes = true});
  CHECK(file && io::WriteAll(**file, where.at, {reinterpret_cast<const char*>(&sector), stores::kSectorBytes}));
}

}  // namespace

void CorruptLogSomewhere(io::FileSystem& files, Prng& random) {
  const std::vector<WrittenSector> sectors = WrittenSectors(files);
  if (sectors.empty()) return;
  const WrittenSector& newest =
      *std::ranges::max_element(sectors, {}, [](const auto& one) { return one.sector.write; });
  const WrittenSector& victim = sectors[random.Below(sectors.size())];
  const std::uint64_t how = random.Below(5);
  const WrittenSector& cut = random.Below(2) == 0 ? victim : newest;
  if (how == 0) return CHECK(files.Remove(cut.path).has_value());
  if (how == 3)
    return CHECK(io::ReplaceFile(files, cut.path, io::ReadFile(files, cut.path, cut.at).value()).has_value());
  if (how == 1 && victim.sector.write < newest.sector.write) return Overwrite(files, victim, {});
  // Simulate a misdirected write: the newest sector also lands at another offset.
  if (how == 2 && victim.at != newest.at) return Overwrite(files, victim, newest.sector);
  stores::Sector flipped = victim.sector;
  flipped.content[random.Below(stores::kSectorPayloadBytes)] ^= 1;
  Overwrite(files, victim, flipped);
}

void CorruptStateFile(io::FileSystem& files) {
  const stores::DataPaths paths(io::JoinPath(kRaftDir, stores::kMetaDirName));
  CHECK(io::ReplaceFile(files, io::SimEngineImages::PathIn(paths.state), "?").has_value());
}

}  // namespace metasrv::sim
