#include "io/real/disk_space.h"

#include "common/space_text.h"

namespace metasrv::io {

std::optional<std::uint64_t> FreeDiskBytes(FileSystem& files, const std::string& path) {
  const auto free = files.FreeBytes(path);
  return free ? std::optional(*free) : std::nullopt;
}

Error ExplainSpace(FileSystem& files, Error error, const std::string& path, std::uint64_t needed) {
  if (error.kind != ErrorKind::kNoSpace) return error;
  error.detail += "; " + DescribeFullDisk(path, FreeDiskBytes(files, path), needed);
  return error;
}

}  // namespace metasrv::io
