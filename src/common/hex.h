#pragma once

#include <string>
#include <string_view>

namespace metasrv {

enum class HexCase : unsigned char { kLower, kUpper };

// Returns two hexadecimal digits for each byte.
[[nodiscard]] inline std::string HexOf(std::string_view bytes, HexCase letters = HexCase::kLower) {
  const char* const digits = letters == HexCase::kLower ? "0123456789abcdef" : "0123456789ABCDEF";
  std::string hex;
  for (const unsigned char byte : bytes) hex += {digits[byte / 16U], digits[byte % 16U]};
  return hex;
}

// Replaces each byte by %XX, except ASCII letters, digits and the characters in `kept`.
[[nodiscard]] inline std::string PercentEscape(std::string_view text, std::string_view kept, HexCase letters) {
  std::string escaped;
  for (const char c : text) {
    const bool is_kept = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || kept.contains(c);
    if (is_kept) {
      escaped += c;
    } else {
      escaped += '%' + HexOf({&c, 1}, letters);
    }
  }
  return escaped;
}

}  // namespace metasrv
