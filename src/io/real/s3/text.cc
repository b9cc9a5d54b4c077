#include "io/real/s3/text.h"

#include <absl/time/time.h>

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

std::optional<WallMillis> ParseTime(const std::string& text) {
  absl::Time time;
  if (!absl::ParseTime(absl::RFC3339_full, text, &time, nullptr) || time < absl::UnixEpoch()) return std::nullopt;
  return WallMillis(static_cast<std::uint64_t>(absl::ToUnixMillis(time)));
}

}  // namespace metasrv::io::s3
