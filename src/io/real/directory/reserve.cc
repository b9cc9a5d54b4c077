#include "io/real/directory/reserve.h"

#include "io/files.h"

namespace metasrv::io {
namespace {

std::string ReserveIn(const std::string& meta_dir) { return JoinPath(meta_dir, "reserve"); }

bool FillWithZeros(File& file) {
  const std::string zeros(std::size_t{64} << 10U, '\0');
  for (std::uint64_t at = 0; at < kReserveBytes; at += zeros.size()) {
    if (!WriteAll(file, at, zeros)) return false;
  }
  return true;
}

}  // namespace

void KeepReserve(FileSystem& files, const std::string& meta_dir) {
  const std::string path = ReserveIn(meta_dir);
  const auto info = files.Stat(path, Links::kFollow);
  if (!info || info->size == kReserveBytes || files.FreeBytes(meta_dir).value_or(0) < 16 * kReserveBytes) return;
  const auto file = files.Open(path, {.write = true, .create = true, .permissions = 0600});
  if (!file || (*file)->Allocate(kReserveBytes)) return;
  if (!FillWithZeros(**file)) static_cast<void>(files.Remove(path));
}

bool ReleaseReserve(FileSystem& files, const std::string& meta_dir) {
  return files.FreeBytes(meta_dir).value_or(kReserveBytes) < kReserveBytes && files.Remove(ReserveIn(meta_dir));
}

}  // namespace metasrv::io
