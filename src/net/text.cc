#include "net/text.h"

#include <absl/strings/escaping.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>

#include "common/hex.h"

namespace metasrv::net {
namespace {

constexpr std::int64_t kTimeoutMax = 99'999'999;  // eight digits

struct Unit {
  char name;
  std::int64_t nanos;
};
constexpr std::array<Unit, 6> kUnits = {
    {{'n', 1}, {'u', 1'000}, {'m', 1'000'000}, {'S', 1'000'000'000}, {'M', 60'000'000'000}, {'H', 3'600'000'000'000}}};

}  // namespace

std::string EncodePercent(std::string_view text) {
  std::string encoded;
  encoded.reserve(text.size());
  for (const char& c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_outer_blank = c == ' ' && (&c == &text.front() || &c == &text.back());
    if (byte >= 0x20 && byte <= 0x7e && c != '%' && !is_outer_blank) {
      encoded += c;
    } else {
      encoded += '%' + HexOf({&c, 1}, HexCase::kUpper);
    }
  }
  return encoded;
}

std::string DecodePercent(std::string_view text) { return PercentDecode(text).value_or(std::string(text)); }

std::string EncodeBase64(std::string_view bytes) {
  const std::string padded = absl::Base64Escape({bytes.data(), bytes.size()});
  return padded.substr(0, padded.find('='));
}

std::optional<std::string> DecodeBase64(std::string_view text) {
  while (text.ends_with('=')) text.remove_suffix(1);
  if (text.find_first_of(" \t\n\v\f\r.") != std::string_view::npos) return std::nullopt;  // Abseil allows these
  const absl::string_view digits(text.data(), text.size());
  std::string decoded;
  if (absl::Base64Unescape(digits, &decoded) || absl::WebSafeBase64Unescape(digits, &decoded)) return decoded;
  return std::nullopt;
}

std::optional<Duration> ParseTimeout(std::string_view text) {
  if (text.size() < 2 || text.size() > 9) return std::nullopt;
  const auto* unit = std::ranges::find(kUnits, text.back(), &Unit::name);
  std::int64_t count = 0;
  const char* const end = text.data() + text.size() - 1;
  const auto [parsed, error] = std::from_chars(text.data(), end, count);
  if (unit == kUnits.end() || error != std::errc() || parsed != end || count < 0) return std::nullopt;
  // Compute in microseconds, because 99,999,999 hours are more than 2^63 ns.
  if (unit->nanos >= 1000) return Duration::Micros(count * (unit->nanos / 1000));
  return Duration::Micros(count / 1000);
}

std::string TimeoutText(Duration timeout) {
  const std::int64_t micros = std::max<std::int64_t>(timeout.micros(), 0);
  for (const Unit& unit : kUnits) {
    if (unit.nanos < 1000) continue;
    const std::int64_t size = unit.nanos / 1000;
    const std::int64_t count = micros / size + (micros % size != 0 ? 1 : 0);
    if (count <= kTimeoutMax) return std::to_string(count) + unit.name;
  }
  return std::to_string(kTimeoutMax) + "H";
}

}  // namespace metasrv::net
