#include "net/text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>

namespace metasrv::net {
namespace {

constexpr std::string_view kHex = "0123456789ABCDEF";
constexpr std::string_view kBase64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::int64_t kTimeoutMax = 99'999'999;  // eight digits

struct Unit {
  char name;
  std::int64_t nanos;
};
constexpr std::array<Unit, 6> kUnits = {
    {{'n', 1}, {'u', 1'000}, {'m', 1'000'000}, {'S', 1'000'000'000}, {'M', 60'000'000'000}, {'H', 3'600'000'000'000}}};

std::optional<unsigned> HexDigit(char c) {
  if (c >= '0' && c <= '9') return static_cast<unsigned>(c - '0');
  if (c >= 'a' && c <= 'f') return static_cast<unsigned>(c - 'a' + 10);
  if (c >= 'A' && c <= 'F') return static_cast<unsigned>(c - 'A' + 10);
  return std::nullopt;
}

// 64 for what is no digit.
constexpr std::array<std::uint8_t, 256> MakeBase64Digits() {
  std::array<std::uint8_t, 256> digits{};
  digits.fill(64);
  for (std::uint8_t i = 0; i < 64; ++i) digits[static_cast<unsigned char>(kBase64[i])] = i;
  digits['-'] = 62;
  digits['_'] = 63;
  return digits;
}
constexpr auto kBase64Digits = MakeBase64Digits();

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
      encoded += {'%', kHex[byte >> 4U], kHex[byte & 15U]};
    }
  }
  return encoded;
}

std::string DecodePercent(std::string_view text) {
  std::string decoded;
  decoded.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto high = text[i] == '%' && i + 2 < text.size() ? HexDigit(text[i + 1]) : std::nullopt;
    const auto low = high ? HexDigit(text[i + 2]) : std::nullopt;
    decoded += low ? static_cast<char>(*high << 4U | *low) : text[i];
    if (low) i += 2;
  }
  return decoded;
}

std::string EncodeBase64(std::string_view bytes) {
  std::string encoded;
  encoded.reserve((bytes.size() + 2) / 3 * 4);
  unsigned bits = 0;
  unsigned count = 0;
  for (const char c : bytes) {
    bits = bits << 8U | static_cast<unsigned char>(c);
    for (count += 8; count >= 6; count -= 6) encoded += kBase64[bits >> (count - 6) & 63U];
  }
  if (count > 0) encoded += kBase64[bits << (6 - count) & 63U];
  return encoded;
}

std::optional<std::string> DecodeBase64(std::string_view text) {
  while (text.ends_with('=')) text.remove_suffix(1);
  std::string decoded;
  decoded.reserve(text.size() * 3 / 4);
  unsigned bits = 0;
  unsigned count = 0;
  for (const char c : text) {
    const unsigned digit = kBase64Digits[static_cast<unsigned char>(c)];
    if (digit == 64) return std::nullopt;
    bits = bits << 6U | digit;
    count += 6;
    if (count < 8) continue;
    count -= 8;
    decoded += static_cast<char>(bits >> count & 255U);
  }
  if (count >= 6) return std::nullopt;
  return decoded;
}

std::optional<Duration> ParseTimeout(std::string_view text) {
  if (text.size() < 2 || text.size() > 9) return std::nullopt;
  const auto* unit = std::ranges::find(kUnits, text.back(), &Unit::name);
  std::int64_t count = 0;
  const char* const end = text.data() + text.size() - 1;
  const auto [parsed, error] = std::from_chars(text.data(), end, count);
  if (unit == kUnits.end() || error != std::errc() || parsed != end || count < 0) return std::nullopt;
  // 99,999,999 hours are more than 2^63 ns.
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
