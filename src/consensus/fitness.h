#pragma once

#include "common/time.h"
#include "consensus/types.h"

namespace metasrv {

// How well a member would lead. Followers report it in every answer (docs/decisions/0046).
struct Fitness {
  DiskLevel disk = DiskLevel::kOk;
  bool may_lead = true;
  bool is_short_of_space = false;  // as leader it refuses writes
  Duration sync_latency{};         // the median of its recent log writes; 0: not known

  friend bool operator==(const Fitness&, const Fitness&) = default;
};

// Whether `one` would clearly be a better leader than `other`. It never holds both ways, so leadership does not flap.
[[nodiscard]] constexpr bool IsFitter(const Fitness& one, const Fitness& other) {
  constexpr std::int64_t kSlowerFactor = 4;
  constexpr Duration kNoticeable = Duration::Millis(20);
  if (!one.may_lead || !other.may_lead) return one.may_lead;
  if (one.is_short_of_space != other.is_short_of_space) return other.is_short_of_space;
  if (one.disk != other.disk) return one.disk < other.disk;
  return one.sync_latency > Duration() && one.sync_latency * kSlowerFactor + kNoticeable < other.sync_latency;
}

}  // namespace metasrv
