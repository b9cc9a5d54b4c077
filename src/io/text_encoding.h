#pragma once

#include <bit>
#include <cstddef>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

// A text is UTF-8, unless its byte order mark says that it is UTF-16. Windows editors add such a mark, and PowerShell's
// `>` writes UTF-16.
namespace metasrv::io {

// Converts text to UTF-8 without a byte order mark. Errors: as for DecodeUtf16.
[[nodiscard]] std::expected<std::string, std::string> DecodeText(std::string_view bytes);

struct ByteOrderMark {
  static constexpr std::size_t kBytesMax = 3;

  std::size_t bytes = 0;               // 0 if the text has no mark
  std::optional<std::endian> utf16{};  // nullopt for UTF-8
};
// Requires: `first` has at least ByteOrderMark::kBytesMax bytes, or is the whole text.
[[nodiscard]] ByteOrderMark ReadByteOrderMark(std::string_view first);

// Errors: an unpaired surrogate, or a truncated last character.
[[nodiscard]] std::expected<std::string, std::string> DecodeUtf16(std::string_view bytes, std::endian order);

}  // namespace metasrv::io
