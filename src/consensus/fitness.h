#pragma once

#include "common/time.h"
#include "consensus/types.h"

namespace metasrv {

// How suitable a member is as the leader. Followers report it in every response (docs/decisions/0046).
struct Fitness {
  DiskLevel disk = DiskLevel::kOk;
  bool may_lead = true;            // the member is ready, and its state and storage allow it to lead
  bool is_short_of_space = false;  // as the leader, the member would refuse writes
  // The median latency of the member's recent log writes, or the age of a write that hangs. 0 if unknown.
  Duration sync_latency{};

  friend bool operator==(const Fitness&, const Fitness&) = default;
};

// Returns whether the disk of `one` is clearly faster than that of `other`. This never holds both ways, so leadership
// does not flap. If the latency of `one` is unknown, `other` must also have a worse DiskLevel.
[[nodiscard]] constexpr bool IsFaster(const Fitness& one, const Fitness& other) {
  constexpr std::int64_t kSlowerFactor = 4;
  constexpr Duration kNoticeable = Duration::Millis(20);
  return (one.sync_latency > Duration() || one.disk < other.disk) &&
         one.sync_latency * kSlowerFactor + kNoticeable < other.sync_latency;
}

}  // namespace metasrv
