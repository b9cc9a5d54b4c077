#include "ctl/offline/streams/byte_stream.h"

#include <cerrno>
#include <cstring>

namespace metasrv::ctl {
namespace {

class PrependedSource final : public ByteSource {
 public:
  PrependedSource(std::string first, std::unique_ptr<ByteSource> rest)
      : first_(std::move(first)), rest_(std::move(rest)) {}

  std::expected<std::size_t, std::string> Read(std::span<char> to) override {
    if (read_offset_ == first_.size()) return rest_ ? rest_->Read(to) : 0;
    const std::size_t count = first_.copy(to.data(), to.size(), read_offset_);
    read_offset_ += count;
    return count;
  }

 private:
  std::string first_;
  std::size_t read_offset_ = 0;
  std::unique_ptr<ByteSource> rest_;
};

}  // namespace

std::unique_ptr<ByteSource> Prepend(std::string first, std::unique_ptr<ByteSource> rest) {
  return std::make_unique<PrependedSource>(std::move(first), std::move(rest));
}

std::expected<std::size_t, std::string> ReadSome(std::istream& stream, std::span<char> to, const std::string& name) {
  errno = 0;
  stream.read(to.data(), static_cast<std::streamsize>(to.size()));
  // Opening a directory succeeds; only the read fails, with EISDIR.
  if (stream.bad() || errno == EISDIR) return std::unexpected("can not read " + name + ": " + std::strerror(errno));
  return static_cast<std::size_t>(stream.gcount());
}

std::unexpected<std::string> CanNot(const std::string& what, const io::Error& error) {
  return std::unexpected("can not " + what + ": " + std::strerror(error.code));
}

}  // namespace metasrv::ctl
