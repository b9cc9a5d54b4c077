#include "sim/runs/recovery_times.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

namespace metasrv::sim {
namespace {

struct RecoveryBound {
  const char* name;
  std::size_t percent;
  std::int64_t millis_max;
  std::size_t seeds_min;  // With fewer seeds, chance alone could exceed the bound.
};

constexpr std::array kRecoveryBounds = {RecoveryBound{"median", 50, 1500, 100},
                                        RecoveryBound{"99th percentile", 99, 15'000, 500}};
constexpr std::ptrdiff_t kSlowestListed = 5;

}  // namespace

RecoveryTimes::RecoveryTimes(std::vector<Recovery> recoveries) : sorted_(std::move(recoveries)) {
  std::ranges::sort(sorted_);
}

std::int64_t RecoveryTimes::Percentile(std::size_t percent) const {
  return sorted_[(sorted_.size() - 1) * percent / 100].millis;
}

std::string RecoveryTimes::Text() const {
  if (sorted_.empty()) return "";
  std::string text = "recovery:";
  for (const RecoveryBound& bound : kRecoveryBounds) {
    text += std::string(" ") + bound.name + " " + std::to_string(Percentile(bound.percent)) + " ms (at most " +
            std::to_string(bound.millis_max) + "),";
  }
  text += " slowest:";
  for (const Recovery& recovery : sorted_ | std::views::reverse | std::views::take(kSlowestListed))
    text += " seed " + std::to_string(recovery.seed) + " (" + std::to_string(recovery.millis) + " ms)";
  return text + "\n";
}

std::string RecoveryTimes::FindExceededBound() const {
  for (const RecoveryBound& bound : kRecoveryBounds) {
    if (sorted_.size() >= bound.seeds_min && Percentile(bound.percent) > bound.millis_max)
      return std::string("the ") + bound.name + " is " + std::to_string(Percentile(bound.percent)) + " ms";
  }
  return "";
}

}  // namespace metasrv::sim
