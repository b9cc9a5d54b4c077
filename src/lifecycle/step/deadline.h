#pragma once

#include <cstdint>
#include <utility>

#include "lifecycle/probes/facts.h"

namespace metasrv::lifecycle {

// The time at which a state gives up: Setup::timeout after it was entered, or after its latest progress.
class Deadline {
 public:
  explicit Deadline(const Facts& facts) { Extend(facts); }

  void Extend(const Facts& facts) { at_ = facts.now + facts.setup.timeout; }
  // Extends the deadline if `progress` differs from that of the previous call.
  void ExtendOnProgress(const Facts& facts, std::uint64_t progress) {
    if (std::exchange(progress_, progress) != progress) Extend(facts);
  }
  [[nodiscard]] bool HasPassed(const Facts& facts) const { return facts.now >= at_; }

 private:
  Instant at_;
  std::uint64_t progress_ = 0;
};

}  // namespace metasrv::lifecycle
