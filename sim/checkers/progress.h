#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "common/time.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

// A state that a cluster must reach eventually. No goal has a deadline, because the faults decide how much work is
// left.
struct Goal {
  Property property;
  std::function<std::string()> missing;      // returns what is still missing; empty: the goal is reached
  Duration interval = Duration::Millis(10);  // between two calls of `missing`
  std::function<std::uint64_t()> work =
      nullptr;  // counts work towards the goal that is neither applying nor a snapshot
};

// Tells when a run has stopped advancing towards its goal. Only a new state is progress, so a restart loop is none.
class ProgressWatch {
 public:
  static constexpr Duration kStallMax = Duration::Seconds(120);

  // Returns false if every state since kStallMax ago had been seen before.
  [[nodiscard]] bool Advances(Instant now, const std::string& missing, std::uint64_t position) {
    if (seen_.emplace(missing, position).second) advanced_at_ = now;
    return now < advanced_at_ + kStallMax;
  }

 private:
  std::set<std::pair<std::string, std::uint64_t>> seen_;
  Instant advanced_at_;
};

}  // namespace metasrv::sim
