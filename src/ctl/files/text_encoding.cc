#include "ctl/files/text_encoding.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/result.h"
#include "common/text_encoding.h"
#include "ctl/files/knobs.h"

namespace metasrv::ctl {
namespace {

class Utf16Source final : public ByteSource {
 public:
  Utf16Source(DetectedEncoding::Encoding encoding, std::unique_ptr<ByteSource> rest)
      : decoder_(encoding), rest_(std::move(rest)), block_(knobs.decode_block_bytes) {}

  std::expected<std::size_t, std::string> Read(std::span<char> to) override {
    while (read_offset_ == text_.size()) {
      if (!decoded_) return std::unexpected(decoded_.error());
      if (ended_) return 0;
      ASSIGN_OR_RETURN(const auto read, rest_->Read(block_));
      text_.clear();
      read_offset_ = 0;
      ended_ = read == 0;
      decoded_ = ended_ ? decoder_.Finish() : decoder_.Add({block_.data(), read}, &text_);
    }
    const std::size_t count = text_.copy(to.data(), to.size(), read_offset_);
    read_offset_ += count;
    return count;
  }

 private:
  Utf16Decoder decoder_;
  std::unique_ptr<ByteSource> rest_;
  std::vector<char> block_;
  std::string text_;
  std::size_t read_offset_ = 0;               // the bytes of `text_` that Read() has returned
  std::expected<void, std::string> decoded_;  // an error is returned once `text_` is consumed
  bool ended_ = false;
};

// Detects the encoding from the first bytes, during the first Read().
class DecodingSource final : public ByteSource {
 public:
  explicit DecodingSource(std::unique_ptr<ByteSource> bytes) : bytes_(std::move(bytes)) {}

  std::expected<std::size_t, std::string> Read(std::span<char> to) override {
    if (!is_encoding_detected_) {
      is_encoding_detected_ = true;
      ASSIGN_OR_RETURN(const std::string first, ReadFirst(*bytes_, kEncodingPrefixBytes));
      const auto [encoding, mark_bytes] = DetectEncoding(first);
      bytes_ = Prepend(first.substr(mark_bytes), std::move(bytes_));
      if (encoding != DetectedEncoding::Encoding::kUtf8)
        bytes_ = std::make_unique<Utf16Source>(encoding, std::move(bytes_));
    }
    return bytes_->Read(to);
  }

 private:
  std::unique_ptr<ByteSource> bytes_;
  bool is_encoding_detected_ = false;
};

}  // namespace

std::unique_ptr<ByteSource> DecodeSource(std::unique_ptr<ByteSource> bytes) {
  return std::make_unique<DecodingSource>(std::move(bytes));
}

}  // namespace metasrv::ctl
