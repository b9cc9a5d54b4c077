#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

namespace metasrv {

// Gives a text as UTF-8 without a byte order mark, however it was saved: Windows adds marks, and PowerShell's `>`
// writes UTF-16. That is known by its mark or, without one, by the zero beside its first character. Anything else
// passes as it is. Errors: half a UTF-16 pair, half a character at the end; with line and column.
[[nodiscard]] std::expected<std::string, std::string> DecodeText(std::string_view bytes);

// Without leading and trailing blanks, tabs and line ends.
[[nodiscard]] std::string_view TrimSpace(std::string_view text);

// What the first bytes of a text say of the rest.
struct TextBeginning {
  enum class Encoding : std::uint8_t { kUtf8, kUtf16Little, kUtf16Big };
  Encoding encoding = Encoding::kUtf8;
  std::size_t mark_bytes = 0;  // of the byte order mark, which is no part of the text
};
inline constexpr std::size_t kTextBeginningBytes = 3;
// `first`: at least kTextBeginningBytes, fewer only if the text is shorter.
[[nodiscard]] TextBeginning BeginningOfText(std::string_view first);

// Takes UTF-16 in pieces of any size.
class Utf16Decoder {
 public:
  // Requires: not kUtf8.
  explicit Utf16Decoder(TextBeginning::Encoding encoding)
      : big_endian_(encoding == TextBeginning::Encoding::kUtf16Big) {}

  // Appends to `text`, as UTF-8, what `bytes` complete. Errors: as DecodeText; what is before them was appended.
  [[nodiscard]] std::expected<void, std::string> Add(std::string_view bytes, std::string* text);
  // Errors: the text ends within a character.
  [[nodiscard]] std::expected<void, std::string> Finish() const;

 private:
  std::expected<void, std::string> AddUnit(std::uint32_t unit, std::string* text);
  [[nodiscard]] std::unexpected<std::string> HalfAPair() const;
  [[nodiscard]] std::unexpected<std::string> Wrong(const std::string& what) const;

  const bool big_endian_;
  std::optional<unsigned char> half_unit_;
  std::uint32_t high_ = 0;  // the first half of a pair
  std::uint64_t line_ = 1;
  std::uint64_t column_ = 1;  // of the next character, in bytes of UTF-8 like every column of a backup
};

}  // namespace metasrv
