#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "io/sim/draws.h"

namespace metasrv::sim {

// How a seed decides one option.
struct Drawn {
  std::uint32_t on_ppm = 1'000'000;  // of the runs
  std::uint64_t low = 0;
  std::uint64_t high = 0;
  bool is_wide = false;  // over several orders of magnitude: first the magnitude, then the value
  std::array<std::uint64_t, 16> choices{};
  std::size_t choice_count = 0;  // 0: anything from `low` to `high`
};
constexpr Drawn Between(std::uint64_t low, std::uint64_t high) { return {.low = low, .high = high}; }
constexpr Drawn Sometimes(std::uint32_t on_ppm, std::uint64_t low, std::uint64_t high) {
  return {.on_ppm = on_ppm, .low = low, .high = high};
}
constexpr Drawn SometimesWide(std::uint32_t on_ppm, std::uint64_t low, std::uint64_t high) {
  return {.on_ppm = on_ppm, .low = low, .high = high, .is_wide = true};
}
template <class... Choices>
constexpr Drawn OneOf(Choices... choices) {
  return {.choices = {static_cast<std::uint64_t>(choices)...}, .choice_count = sizeof...(choices)};
}

// Draws the options of a run, each under its own name: one that is added or taken away changes no other.
class OptionDraws {
 public:
  explicit OptionDraws(std::uint64_t seed) : draws_(seed) {}

  std::uint64_t Between(std::string_view name, std::uint64_t low, std::uint64_t high) {
    return draws_.BetweenAt(io::DrawKind("option"), io::DrawKind::IdOf(name), 0, low, high);
  }
  bool Chance(std::string_view name, std::uint32_t ppm) {
    return draws_.ChanceAt(io::DrawKind("option.on"), io::DrawKind::IdOf(name), 0, ppm);
  }
  // 0 unless switched on, with probability `ppm`.
  std::uint64_t Maybe(std::string_view name, std::uint32_t ppm, std::uint64_t low, std::uint64_t high) {
    return Chance(name, ppm) ? Between(name, low, high) : 0;
  }
  template <std::size_t kCount>
  std::uint64_t Pick(std::string_view name, const std::array<std::uint64_t, kCount>& choices) {
    return choices[Between(name, 0, kCount - 1)];
  }
  std::uint64_t Take(std::string_view name, const Drawn& how, std::uint64_t unless_drawn = 0);

 private:
  io::Draws draws_;
};

}  // namespace metasrv::sim
