#include "io/real/host/read_file.h"

#include <array>
#include <cerrno>

#include "io/real/posix/posix_file_system.h"

namespace metasrv::io {

std::expected<std::string, std::error_code> ReadFile(FileSystem& files, const std::string& path) {
  const auto failed = [](int code) { return std::unexpected(std::error_code(code, std::generic_category())); };
  const auto file = files.Open(path, {.sequential = true});
  if (!file) return failed(file.error().code);
  std::string text;
  std::array<char, 16384> chunk{};
  while (text.size() <= kFileBytesMax) {
    const auto count = (*file)->ReadSome(text.size(), chunk);
    if (!count) return failed(count.error().code);
    if (*count == 0) return text;
    text.append(chunk.data(), *count);
  }
  return failed(EFBIG);
}

std::expected<std::string, std::error_code> ReadFile(const std::string& path) {
  return ReadFile(PosixFileSystem(), path);
}

}  // namespace metasrv::io
