#include "ctl/offline/streams/text_encoding.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/result.h"
#include "ctl/offline/streams/knobs.h"
#include "io/text_encoding.h"

namespace metasrv::ctl {
namespace {

// Returns the length of the beginning of `bytes` that ends between two characters.
std::size_t WholeCharacterBytes(std::string_view bytes, std::endian order) {
  const std::size_t even = bytes.size() - bytes.size() % 2;
  if (even == 0) return 0;
  const auto high_byte = static_cast<unsigned char>(bytes[even - (order == std::endian::big ? 2 : 1)]);
  const bool begins_pair = (high_byte & 0xfcU) == 0xd8U;
  return begins_pair ? even - 2 : even;
}

class Utf16Source final : public ByteSource {
 public:
  Utf16Source(std::endian order, std::unique_ptr<ByteSource> rest)
      : order_(order), rest_(std::move(rest)), block_(knobs.decode_block_bytes) {}

  std::expected<std::size_t, std::string> Read(std::span<char> to) override {
    while (read_offset_ == text_.size()) {
      ASSIGN_OR_RETURN(const auto read, rest_->Read(block_));
      bytes_.append(block_.data(), read);
      if (bytes_.empty()) return 0;
      const std::size_t size = read == 0 ? bytes_.size() : WholeCharacterBytes(bytes_, order_);
      ASSIGN_OR_RETURN(text_, io::DecodeUtf16({bytes_.data(), size}, order_));
      bytes_.erase(0, size);
      read_offset_ = 0;
    }
    const std::size_t count = text_.copy(to.data(), to.size(), read_offset_);
    read_offset_ += count;
    return count;
  }

 private:
  const std::endian order_;
  std::unique_ptr<ByteSource> rest_;
  std::vector<char> block_;
  std::string bytes_;  // the part of a character at the end of the last block
  std::string text_;
  std::size_t read_offset_ = 0;  // the bytes of `text_` that Read() has returned
};

// Reads the byte order mark during the first Read().
class DecodingSource final : public ByteSource {
 public:
  explicit DecodingSource(std::unique_ptr<ByteSource> bytes) : bytes_(std::move(bytes)) {}

  std::expected<std::size_t, std::string> Read(std::span<char> to) override {
    if (!has_read_mark_) {
      has_read_mark_ = true;
      ASSIGN_OR_RETURN(const std::string first, ReadFirst(*bytes_, io::ByteOrderMark::kBytesMax));
      const io::ByteOrderMark mark = io::ReadByteOrderMark(first);
      bytes_ = Prepend(first.substr(mark.bytes), std::move(bytes_));
      if (mark.utf16) bytes_ = std::make_unique<Utf16Source>(*mark.utf16, std::move(bytes_));
    }
    return bytes_->Read(to);
  }

 private:
  std::unique_ptr<ByteSource> bytes_;
  bool has_read_mark_ = false;
};

}  // namespace

std::unique_ptr<ByteSource> DecodeSource(std::unique_ptr<ByteSource> bytes) {
  return std::make_unique<DecodingSource>(std::move(bytes));
}

}  // namespace metasrv::ctl
