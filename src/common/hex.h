#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace metasrv {

enum class HexCase : unsigned char { kLower, kUpper };

// Returns two hexadecimal digits for each byte.
[[nodiscard]] std::string HexOf(std::string_view bytes, HexCase letters = HexCase::kLower);

// Replaces each byte by %XX, except ASCII letters, digits and the characters in `kept`.
[[nodiscard]] std::string PercentEscape(std::string_view text, std::string_view kept, HexCase letters);
// Returns nullopt if a % is not followed by two hexadecimal digits.
[[nodiscard]] std::optional<std::string> PercentDecode(std::string_view text);

}  // namespace metasrv
