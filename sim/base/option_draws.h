#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "io/sim/draws.h"

namespace metasrv::sim {

// The distribution from which a seed draws one option.
struct Distribution {
  std::uint32_t on_ppm = 1'000'000;  // the share of runs that draw a value; the others use the default
  std::uint64_t low = 0;
  std::uint64_t high = 0;
  bool is_log_scale = false;  // draws the order of magnitude first, and then the value
  std::array<std::uint64_t, 16> choices{};
  std::size_t choice_count = 0;  // 0 means any value from `low` to `high`
};
constexpr Distribution Between(std::uint64_t low, std::uint64_t high) { return {.low = low, .high = high}; }
// Only `on_ppm` of a million runs draw the option.
constexpr Distribution Sometimes(std::uint32_t on_ppm, std::uint64_t low, std::uint64_t high) {
  return {.on_ppm = on_ppm, .low = low, .high = high};
}
// Like Sometimes, for a range that spans orders of magnitude. Small values are more likely.
constexpr Distribution SometimesWide(std::uint32_t on_ppm, std::uint64_t low, std::uint64_t high) {
  return {.on_ppm = on_ppm, .low = low, .high = high, .is_log_scale = true};
}
template <class... Choices>
constexpr Distribution OneOf(Choices... choices) {
  return {.choices = {static_cast<std::uint64_t>(choices)...}, .choice_count = sizeof...(choices)};
}

// Draws the options of a run. Each draw is keyed by the option's name, so adding or removing an option changes no
// other.
class OptionDraws {
 public:
  explicit OptionDraws(std::uint64_t seed) : draws_(seed) {}

  std::uint64_t Between(std::string_view name, std::uint64_t low, std::uint64_t high) {
    return draws_.BetweenAt(io::DrawKind("option"), io::DrawKind::IdOf(name), 0, low, high);
  }
  bool Chance(std::string_view name, std::uint32_t ppm) {
    return draws_.ChanceAt(io::DrawKind("option.on"), io::DrawKind::IdOf(name), 0, ppm);
  }
  // Returns a value from `low` to `high` with the probability `ppm`, and otherwise 0.
  std::uint64_t Maybe(std::string_view name, std::uint32_t ppm, std::uint64_t low, std::uint64_t high) {
    return Chance(name, ppm) ? Between(name, low, high) : 0;
  }
  template <std::size_t kCount>
  std::uint64_t Pick(std::string_view name, const std::array<std::uint64_t, kCount>& choices) {
    return choices[Between(name, 0, kCount - 1)];
  }
  // Draws the option `name` from the distribution `how`.
  std::uint64_t Take(std::string_view name, const Distribution& how, std::uint64_t default_value = 0);

 private:
  io::Draws draws_;
};

}  // namespace metasrv::sim
