#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

namespace metasrv::sim {

// How long one seed took from the end of its faults until the survivors served and agreed.
struct Recovery {
  std::int64_t millis = 0;
  std::uint64_t seed = 0;

  friend auto operator<=>(const Recovery&, const Recovery&) = default;
};

// The recovery times of a sweep. A single run has no deadline, so these statistics reveal a change that slows recovery.
class RecoveryTimes {
 public:
  explicit RecoveryTimes(std::vector<Recovery> recoveries);

  // Formats the median, the 99th percentile and the slowest seeds. Returns an empty string if there is no recovery.
  [[nodiscard]] std::string Text() const;
  // Describes the percentile that exceeds its bound, or returns an empty string. A bound applies only with enough
  // seeds.
  [[nodiscard]] std::string FindExceededBound() const;
  // Requires: there is a recovery.
  [[nodiscard]] const Recovery& slowest() const { return sorted_.back(); }

 private:
  [[nodiscard]] std::int64_t Percentile(std::size_t percent) const;

  std::vector<Recovery> sorted_;
};

}  // namespace metasrv::sim
