#include "io/real/stored_folder.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

namespace metasrv::io {
namespace fs = std::filesystem;
namespace {

std::unexpected<Error> Failed(const std::string& what, const std::string& path, int code) {
  return std::unexpected(Error{ErrorKind::kIo, what + " " + path + ": " + std::strerror(code)});
}

bool ReadInto(int file, char* to, std::uint64_t at, std::size_t bytes) {
  while (bytes > 0) {
    const ssize_t count = pread(file, to, bytes, static_cast<off_t>(at));
    if (count < 0 && errno == EINTR) continue;
    if (count == 0) errno = EIO;
    if (count <= 0) return false;
    to += count;
    at += static_cast<std::uint64_t>(count);
    bytes -= static_cast<std::size_t>(count);
  }
  return true;
}

class RealFile final : public StoredFile {
 public:
  RealFile(std::string path, int file, std::uint64_t size) : path_(std::move(path)), file_(file), size_(size) {}
  ~RealFile() override { close(file_); }
  RealFile(const RealFile&) = delete;
  RealFile& operator=(const RealFile&) = delete;

  [[nodiscard]] std::uint64_t size() const override { return size_; }
  [[nodiscard]] std::expected<std::string, Error> Read(std::uint64_t at, std::size_t bytes) const override {
    std::string read;
    bool ok = true;
    read.resize_and_overwrite(bytes, [&](char* to, std::size_t /*room*/) {
      ok = ReadInto(file_, to, at, bytes);
      return bytes;
    });
    if (!ok) return Failed("read", path_, errno);
    return read;
  }

 private:
  const std::string path_;
  const int file_;
  const std::uint64_t size_;
};

}  // namespace

std::expected<std::vector<std::string>, Error> RealFolder::List() const {
  std::vector<std::string> names;
  std::error_code error;
  if (!fs::exists(path_, error)) return names;
  for (fs::directory_iterator it(path_, error), end; !error && it != end; it.increment(error)) {
    names.push_back(it->path().filename().string());
  }
  if (error) return Failed("list", path_, error.value());
  return names;
}

std::expected<std::shared_ptr<const StoredFile>, Error> RealFolder::Open(const std::string& name) const {
  const std::string path = path_ + "/" + name;
  const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return Failed("open", path, errno);
  struct stat found {};
  if (fstat(file, &found) != 0) {
    const int code = errno;
    close(file);
    return Failed("read", path, code);
  }
  return std::make_shared<RealFile>(path, file, static_cast<std::uint64_t>(found.st_size));
}

}  // namespace metasrv::io
