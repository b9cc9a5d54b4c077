#include "common/text_encoding.h"

#include <utility>

namespace metasrv {
namespace {

using Encoding = DetectedEncoding::Encoding;

void AppendUtf8(std::uint32_t character, std::string* text) {
  const auto continuation = [character](int shift) {
    return static_cast<char>(0x80U | ((character >> shift) & 0x3fU));
  };
  if (character < 0x80) {
    text->push_back(static_cast<char>(character));
  } else if (character < 0x800) {
    text->append({static_cast<char>(0xc0U | (character >> 6U)), continuation(0)});
  } else if (character < 0x10000) {
    text->append({static_cast<char>(0xe0U | (character >> 12U)), continuation(6), continuation(0)});
  } else {
    text->append({static_cast<char>(0xf0U | (character >> 18U)), continuation(12), continuation(6), continuation(0)});
  }
}

}  // namespace

std::string_view TrimSpace(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n";
  text = text.substr(0, text.find_last_not_of(kSpace) + 1);
  return text.empty() ? text : text.substr(text.find_first_not_of(kSpace));
}

DetectedEncoding DetectEncoding(std::string_view first) {
  if (first.starts_with("\xef\xbb\xbf")) return {Encoding::kUtf8, 3};
  if (first.starts_with("\xff\xfe")) return {Encoding::kUtf16Little, 2};
  if (first.starts_with("\xfe\xff")) return {Encoding::kUtf16Big, 2};
  if (first.size() < 2 || (first[0] == 0) == (first[1] == 0)) return {};
  return {first[0] == 0 ? Encoding::kUtf16Big : Encoding::kUtf16Little, 0};
}

std::expected<void, std::string> Utf16Decoder::Add(std::string_view bytes, std::string* text) {
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (!pending_byte_) {
      pending_byte_ = byte;
      continue;
    }
    const unsigned first = *std::exchange(pending_byte_, std::nullopt);
    const std::uint32_t unit = big_endian_ ? first << 8U | byte : first | static_cast<unsigned>(byte) << 8U;
    if (auto added = AddUnit(unit, text); !added) return added;
  }
  return {};
}

std::expected<void, std::string> Utf16Decoder::Finish() const {
  if (high_surrogate_ != 0) return UnpairedSurrogateError();
  if (pending_byte_) return ErrorAtPosition("the UTF-16 text ends within a character: it was cut short");
  return {};
}

std::expected<void, std::string> Utf16Decoder::AddUnit(std::uint32_t unit, std::string* text) {
  const bool is_high = unit >= 0xd800 && unit < 0xdc00;
  const bool is_low = unit >= 0xdc00 && unit < 0xe000;
  if (is_low != (high_surrogate_ != 0)) return UnpairedSurrogateError();
  if (is_high) {
    high_surrogate_ = unit;
    return {};
  }
  const std::size_t before = text->size();
  AppendUtf8(is_low ? 0x10000 + ((std::exchange(high_surrogate_, 0) - 0xd800) << 10U) + (unit - 0xdc00) : unit, text);
  column_ = unit == '\n' ? 1 : column_ + text->size() - before;
  line_ += unit == '\n' ? 1 : 0;
  return {};
}

std::unexpected<std::string> Utf16Decoder::UnpairedSurrogateError() const {
  return ErrorAtPosition(
      "half of a UTF-16 pair stands alone: the text is corrupt or truncated; save it again as UTF-8");
}

std::unexpected<std::string> Utf16Decoder::ErrorAtPosition(const std::string& what) const {
  return std::unexpected(what + " (line " + std::to_string(line_) + ", column " + std::to_string(column_) + ")");
}

std::expected<std::string, std::string> DecodeText(std::string_view bytes) {
  const auto [encoding, mark_bytes] = DetectEncoding(bytes);
  bytes.remove_prefix(mark_bytes);
  if (encoding == Encoding::kUtf8) return std::string(bytes);
  Utf16Decoder decoder(encoding);
  std::string text;
  auto decoded = decoder.Add(bytes, &text);
  if (decoded) decoded = decoder.Finish();
  if (!decoded) return std::unexpected(decoded.error());
  return text;
}

}  // namespace metasrv
