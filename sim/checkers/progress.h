#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "common/time.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

// A state that a cluster must reach eventually (a liveness property). A goal has no deadline, because the faults decide
// how much work is left. The run fails only when it stops making progress.
struct Goal {
  Property property;
  std::function<std::string()> missing;      // Describes what is still missing; empty once the goal is reached.
  Duration interval = Duration::Millis(10);  // The time between two calls of `missing`.
  // Optional. Counts progress towards the goal other than applied entries and snapshots.
  std::function<std::uint64_t()> work = nullptr;
};

// Detects when a run has stopped advancing towards its goal. Only a state that was never seen before counts as
// progress, so a restart loop does not.
class ProgressWatch {
 public:
  static constexpr Duration kStallMax = Duration::Seconds(120);

  // Records the state (`missing`, `position`). Returns false if no new state has appeared for kStallMax.
  [[nodiscard]] bool Advances(Instant now, const std::string& missing, std::uint64_t position) {
    if (seen_.emplace(missing, position).second) advanced_at_ = now;
    return now < advanced_at_ + kStallMax;
  }

 private:
  std::set<std::pair<std::string, std::uint64_t>> seen_;
  Instant advanced_at_;
};

}  // namespace metasrv::sim
