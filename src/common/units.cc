#include "common/units.h"

#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <optional>
#include <span>

namespace metasrv {
namespace {

struct Unit {
  std::string_view name;
  std::int64_t factor;
};
// The factors are in milliseconds. The largest unit comes first.
constexpr std::array<Unit, 6> kTimeUnits{
    {{"w", 604'800'000}, {"d", 86'400'000}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1000}, {"ms", 1}}};
constexpr std::array<Unit, 10> kSizeUnits{{{"", 1},
                                           {"B", 1},
                                           {"KiB", 1LL << 10},
                                           {"MiB", 1LL << 20},
                                           {"GiB", 1LL << 30},
                                           {"TiB", 1LL << 40},
                                           {"KB", 1000},
                                           {"MB", 1'000'000},
                                           {"GB", 1'000'000'000},
                                           {"TB", 1'000'000'000'000}}};
constexpr double kMillisMin = 10;
constexpr double kMillisMax = 36'500 * 86'400'000.0;
constexpr double kSizeMax = 1ULL << 60U;

// Removes the leading run of `characters` and the spaces after it from `text`, and returns that run.
std::string_view TakeRun(std::string_view& text, std::string_view characters) {
  const std::string_view run = text.substr(0, text.find_first_not_of(characters));
  text.remove_prefix(std::min(text.find_first_not_of(' ', run.size()), text.size()));
  return run;
}

// Removes a number and its unit from the front of `text`, and returns their product, or nullopt if either is invalid.
std::optional<double> TakeQuantity(std::string_view& text, std::span<const Unit> units) {
  const std::string_view digits = TakeRun(text, "0123456789.");
  const auto unit = std::ranges::find(units, TakeRun(text, "wdhmsKMGTiB"), &Unit::name);
  double number = 0;
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), number);
  if (error != std::errc() || end != digits.end() || unit == units.end()) return std::nullopt;
  return number * static_cast<double>(unit->factor);
}

}  // namespace

std::expected<Duration, std::string> ParseDuration(std::string_view text) {
  double millis = 0;
  do {
    const auto part = TakeQuantity(text, kTimeUnits);
    if (!part) {
      return std::unexpected(R"(write a number with a unit (ms, s, m, h, d or w), such as "90s", "1h30m" or "7d")");
    }
    millis += *part;
  } while (!text.empty());
  if (millis < kMillisMin || millis > kMillisMax) return std::unexpected("write a duration from 10ms to 36500d");
  return Duration::Millis(std::llround(millis));
}

std::expected<std::uint64_t, std::string> ParseSize(std::string_view text) {
  const auto bytes = TakeQuantity(text, kSizeUnits);
  if (!bytes || !text.empty()) {
    return std::unexpected(R"(write bytes, or a number with a unit (KiB, MiB, GiB, TiB, KB, MB, GB or TB), )"
                           R"(such as "512MiB")");
  }
  if (*bytes < 1 || *bytes > kSizeMax) return std::unexpected("write a size from 1 byte to 1048576TiB");
  return static_cast<std::uint64_t>(*bytes);
}

std::string FormatDuration(Duration duration) {
  std::string text;
  std::int64_t millis = duration.millis();
  for (const Unit& unit : std::span(kTimeUnits).subspan(1)) {  // skips weeks: "7d" rather than "1w"
    if (millis >= unit.factor) text += std::to_string(millis / unit.factor).append(unit.name);
    millis %= unit.factor;
  }
  return text.empty() ? "0s" : text;
}

std::string UpstreamDurationText(std::uint64_t millis) {
  if (millis < 1000) return millis == 0 ? "0ns" : fmt::format("{}ms", millis);
  std::string text = fmt::format("{}.{:03}", millis / 1000, millis % 1000);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text + "s";
}

}  // namespace metasrv
