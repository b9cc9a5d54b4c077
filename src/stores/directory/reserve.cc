#include "stores/directory/reserve.h"

#include <algorithm>
#include <vector>
#include "io/files.h"

#include "common/prng.h"
#include "stores/knobs.h"

namespace metasrv::stores {
namespace {

std::string ReserveIn(const std::string& meta_dir) { return io::JoinPath(meta_dir, "reserve"); }

// The bytes are incompressible and never repeat, because ZFS stores no zeros, and may store equal blocks once.
bool Fill(io::File& file) {
  std::vector<std::uint64_t> words(std::min(std::size_t{8} << 10U, knobs.reserve_file_bytes));
  const std::string_view block(reinterpret_cast<const char*>(words.data()), words.size() * sizeof(words[0]));
  std::uint64_t state = 0;
  for (std::uint64_t at = 0; at < knobs.reserve_file_bytes; at += block.size()) {
    for (std::uint64_t& word : words) word = state = Hash64("reserve", state);
    if (!io::WriteAll(file, at, block.substr(0, knobs.reserve_file_bytes - at))) return false;
  }
  return true;
}

bool OccupiesReserve(const io::Result<io::FileInfo>& info) {
  return info && info->size == knobs.reserve_file_bytes && !info->is_sparse;
}

}  // namespace

void KeepReserve(io::FileSystem& files, const std::string& meta_dir) {
  const std::string path = ReserveIn(meta_dir);
  const auto info = files.Stat(path, io::Links::kFollow);
  if (!info || OccupiesReserve(info) || files.FreeBytes(meta_dir).value_or(0) < 16 * kReserveBytes) return;
  const auto file = files.Open(path, {.write = true, .create = true, .permissions = 0600});
  if (!file || ((*file)->Allocate(knobs.reserve_file_bytes) && OccupiesReserve(files.Stat(path, io::Links::kFollow))))
    return;
  if (!Fill(**file)) static_cast<void>(files.Remove(path));
}

bool ReleaseReserve(io::FileSystem& files, const std::string& meta_dir) {
  return files.FreeBytes(meta_dir).value_or(kReserveBytes) < kReserveBytes && files.Remove(ReserveIn(meta_dir));
}

}  // namespace metasrv::stores
