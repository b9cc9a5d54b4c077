#include "ctl/offline/byte_stream.h"

#include <cerrno>
#include <cstring>

namespace metasrv::ctl {

std::expected<std::size_t, std::string> ReadSome(std::istream& stream, std::span<char> to, const std::string& name) {
  errno = 0;
  stream.read(to.data(), static_cast<std::streamsize>(to.size()));
  // A directory opens, and then reads as empty with an error.
  if (stream.bad() || errno == EISDIR) return std::unexpected("can not read " + name + ": " + std::strerror(errno));
  return static_cast<std::size_t>(stream.gcount());
}

}  // namespace metasrv::ctl
