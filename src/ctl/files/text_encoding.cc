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
    while (given_ == text_.size()) {
      if (!decoded_) return std::unexpected(decoded_.error());
      if (ended_) return 0;
      ASSIGN_OR_RETURN(const auto read, rest_->Read(block_));
      text_.clear();
      given_ = 0;
      ended_ = read == 0;
      decoded_ = ended_ ? decoder_.Finish() : decoder_.Add({block_.data(), read}, &text_);
    }
    const std::size_t count = text_.copy(to.data(), to.size(), given_);
    given_ += count;
    return count;
  }

 private:
  Utf16Decoder decoder_;
  std::unique_ptr<ByteSource> rest_;
  std::vector<char> block_;
  std::string text_;
  std::size_t given_ = 0;                     // of text_
  std::expected<void, std::string> decoded_;  // an error comes behind text_
  bool ended_ = false;
};

// Looks at the beginning with the first Read.
class DecodingSource final : public ByteSource {
 public:
  explicit DecodingSource(std::unique_ptr<ByteSource> bytes) : bytes_(std::move(bytes)) {}

  std::expected<std::size_t, std::string> Read(std::span<char> to) override {
    if (!std::exchange(begun_, true)) {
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
  bool begun_ = false;
};

}  // namespace

std::unique_ptr<ByteSource> DecodeSource(std::unique_ptr<ByteSource> bytes) {
  return std::make_unique<DecodingSource>(std::move(bytes));
}

}  // namespace metasrv::ctl
