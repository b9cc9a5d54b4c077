#include "stores/disk_space.h"

#include "common/space_text.h"

namespace metasrv::stores {

std::optional<std::uint64_t> FreeDiskBytes(io::FileSystem& files, const std::string& path) {
  const auto free = files.FreeBytes(path);
  return free ? std::optional(*free) : std::nullopt;
}

io::Error ExplainSpace(io::FileSystem& files, io::Error error, const std::string& path, std::uint64_t needed) {
  if (error.kind != io::ErrorKind::kNoSpace) return error;
  error.detail += "; " + DescribeFullDisk(path, FreeDiskBytes(files, path), needed);
  return error;
}

}  // namespace metasrv::stores
