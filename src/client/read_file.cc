#include "client/read_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>

namespace metasrv::client {

std::expected<std::string, std::error_code> ReadFile(const std::string& path) {
  const auto failed = [] { return std::unexpected(std::error_code(errno, std::generic_category())); };
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return failed();
  std::string text;
  std::array<char, 16384> piece{};
  ssize_t count = 0;
  do {
    count = read(file, piece.data(), piece.size());
    if (count > 0) text.append(piece.data(), static_cast<std::size_t>(count));
  } while ((count > 0 && text.size() <= kFileBytesMax) || (count < 0 && errno == EINTR));
  if (count == 0) return close(file), text;
  if (count > 0) errno = EFBIG;
  auto error = failed();
  close(file);
  return error;
}

}  // namespace metasrv::client
