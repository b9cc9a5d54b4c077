#include "backup/upstream/buffered_reader.h"

#include <zlib.h>

#include <algorithm>

#include "backup/knobs.h"
#include "common/result.h"

namespace metasrv::backup {
namespace {

unsigned long Crc(unsigned long so_far, std::string_view bytes) {
  return crc32_z(so_far, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size());
}

}  // namespace

std::expected<std::string_view, io::Error> BufferedReader::Peek(std::size_t bytes) {
  const std::uint64_t wanted = std::min<std::uint64_t>(bytes, end_ - at_);
  const bool is_buffered = at_ >= buffer_offset_ && at_ + wanted <= buffer_offset_ + buffer_.size();
  if (!is_buffered) {
    ASSIGN_OR_RETURN(buffer_, file_->Read(at_, std::min<std::uint64_t>(
                                                   std::max<std::uint64_t>(wanted, knobs.read_bytes), end_ - at_)));
    buffer_offset_ = at_;
  }
  return std::string_view(buffer_).substr(at_ - buffer_offset_);
}

std::uint64_t BigEndian(std::string_view bytes) {
  std::uint64_t number = 0;
  for (const char byte : bytes) number = number << 8U | static_cast<unsigned char>(byte);
  return number;
}

bool ChecksumMatches(std::string_view bytes, std::string_view checksum) {
  return BigEndian(checksum.substr(0, kChecksumBytes)) == Crc(0, bytes);
}

std::expected<void, io::Error> VerifyChecksum(const io::StoredFile& file, std::uint64_t begin, std::uint64_t bytes) {
  unsigned long sum = 0;
  for (std::uint64_t at = begin; at < begin + bytes;) {
    ASSIGN_OR_RETURN(const auto chunk, file.Read(at, std::min<std::uint64_t>(knobs.read_bytes, begin + bytes - at)));
    sum = Crc(sum, chunk);
    at += chunk.size();
  }
  ASSIGN_OR_RETURN(const auto stored, file.Read(begin + bytes, kChecksumBytes));
  if (BigEndian(stored) == sum) return {};
  return std::unexpected(io::Error{io::ErrorKind::kCorrupt, "has a wrong checksum at byte " + std::to_string(begin)});
}

}  // namespace metasrv::backup
