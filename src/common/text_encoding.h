#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace metasrv {

// Converts text to UTF-8 without a byte order mark (BOM). Windows editors add a BOM, and PowerShell's `>` writes
// UTF-16. UTF-16 is detected by its BOM, or else by a zero byte in its first character. Any other input is returned
// unchanged.
// Errors: an unpaired surrogate, or a truncated last character. The message has the line and the column.
[[nodiscard]] std::expected<std::string, std::string> DecodeText(std::string_view bytes);

// Returns `text` without leading and trailing spaces, tabs and line ends.
[[nodiscard]] std::string_view TrimSpace(std::string_view text);

// The encoding of a text, as detected from its first bytes.
struct DetectedEncoding {
  enum class Encoding : std::uint8_t { kUtf8, kUtf16Little, kUtf16Big };
  Encoding encoding = Encoding::kUtf8;
  std::size_t mark_bytes = 0;  // the length of the byte order mark, which is not part of the text
};
inline constexpr std::size_t kEncodingPrefixBytes = 3;
// Requires: `first` has at least kEncodingPrefixBytes bytes, or is the whole text.
[[nodiscard]] DetectedEncoding DetectEncoding(std::string_view first);

// Converts UTF-16 to UTF-8 incrementally, from chunks of any size.
class Utf16Decoder {
 public:
  // Requires: `encoding` is not kUtf8.
  explicit Utf16Decoder(DetectedEncoding::Encoding encoding)
      : big_endian_(encoding == DetectedEncoding::Encoding::kUtf16Big) {}

  // Appends the characters that `bytes` complete to `text`, as UTF-8. Errors: as for DecodeText. The characters before
  // the error have been appended.
  [[nodiscard]] std::expected<void, std::string> Add(std::string_view bytes, std::string* text);
  // Errors: the text ends within a character.
  [[nodiscard]] std::expected<void, std::string> Finish() const;

 private:
  std::expected<void, std::string> AddUnit(std::uint32_t unit, std::string* text);
  [[nodiscard]] std::unexpected<std::string> UnpairedSurrogateError() const;
  [[nodiscard]] std::unexpected<std::string> ErrorAtPosition(const std::string& what) const;

  const bool big_endian_;
  std::optional<unsigned char> pending_byte_;  // the first byte of an incomplete code unit
  std::uint32_t high_surrogate_ = 0;           // the first half of an incomplete surrogate pair, or 0
  std::uint64_t line_ = 1;
  // The next character's column, in UTF-8 bytes like all columns in errors about a backup.
  std::uint64_t column_ = 1;
};

}  // namespace metasrv
