#include "common/hex.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>

#include "common/parse.h"

namespace metasrv {

std::string HexOf(std::string_view bytes, HexCase letters) {
  std::string hex = absl::BytesToHexString({bytes.data(), bytes.size()});
  if (letters == HexCase::kUpper) absl::AsciiStrToUpper(&hex);
  return hex;
}

std::string PercentEscape(std::string_view text, std::string_view kept, HexCase letters) {
  std::string escaped;
  for (const char& c : text) {
    if (absl::ascii_isalnum(c) || kept.contains(c)) {
      escaped += c;
    } else {
      escaped += '%' + HexOf({&c, 1}, letters);
    }
  }
  return escaped;
}

std::optional<std::string> PercentDecode(std::string_view text) {
  std::string decoded;
  for (std::size_t at = text.find('%'); at != std::string_view::npos; at = text.find('%')) {
    const std::string_view digits = text.substr(at + 1, 2);
    const auto byte = ParseNumber<unsigned char>(digits, 16);
    if (digits.size() < 2 || !byte) return std::nullopt;
    decoded.append(text.substr(0, at)).push_back(static_cast<char>(*byte));
    text.remove_prefix(at + 3);
  }
  return decoded.append(text);
}

}  // namespace metasrv
