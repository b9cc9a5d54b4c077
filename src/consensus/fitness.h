#pragma once

#include "common/time.h"
#include "consensus/types.h"

namespace metasrv {

// How well a member would lead. Followers report it in every answer (docs/decisions/0046).
struct Fitness {
  DiskLevel disk = DiskLevel::kOk;
  bool may_lead = true;            // it is ready, and its state and storage allow it
  bool is_short_of_space = false;  // as leader it refuses writes
  Duration sync_latency{};         // the median of its recent log writes, or the age of one that hangs; 0: not known

  friend bool operator==(const Fitness&, const Fitness&) = default;
};

// Whether the disk of `one` is clearly faster. It never holds both ways, so leadership does not flap. An unknown
// latency beats only a disk that is slow by itself.
[[nodiscard]] constexpr bool IsFaster(const Fitness& one, const Fitness& other) {
  constexpr std::int64_t kSlowerFactor = 4;
  constexpr Duration kNoticeable = Duration::Millis(20);
  return (one.sync_latency > Duration() || one.disk < other.disk) &&
         one.sync_latency * kSlowerFactor + kNoticeable < other.sync_latency;
}

}  // namespace metasrv
