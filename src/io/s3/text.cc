#include "io/s3/text.h"

#include <charconv>
#include <ctime>

#include "common/hex.h"

namespace metasrv::io::s3 {

std::pair<std::string_view, std::string_view> SplitAt(std::string_view text, char separator) {
  const std::size_t at = text.find(separator);
  if (at == std::string_view::npos) return {text, ""};
  return {text.substr(0, at), text.substr(at + 1)};
}

std::string PercentEncode(std::string_view text, std::string_view kept) {
  return PercentEscape(text, "-._~" + std::string(kept), HexCase::kUpper);
}

std::optional<std::string> PercentDecode(std::string_view text) {
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    auto byte = static_cast<unsigned char>(text[i]);
    if (byte == '%') {
      const std::string_view digits = text.substr(i + 1, 2);
      if (digits.size() < 2 || std::from_chars(digits.begin(), digits.end(), byte, 16).ptr != digits.end()) {
        return std::nullopt;
      }
      i += 2;
    }
    decoded += static_cast<char>(byte);
  }
  return decoded;
}

std::optional<WallMillis> ParseTime(const std::string& text) {
  std::tm parts{};
  const char* rest = strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &parts);
  if (rest == nullptr) return std::nullopt;
  std::int64_t millis = 0;
  if (*rest == '.') ++rest;
  for (std::int64_t unit = 100; *rest >= '0' && *rest <= '9'; unit /= 10, ++rest) millis += unit * (*rest - '0');
  std::tm zone{};
  rest = strptime(rest, "%z", &zone);
  millis += (timegm(&parts) - zone.tm_gmtoff) * 1000;
  if (rest == nullptr || *rest != '\0' || millis < 0) return std::nullopt;
  return WallMillis(static_cast<std::uint64_t>(millis));
}

}  // namespace metasrv::io::s3
