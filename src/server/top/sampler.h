#pragma once

#include <algorithm>
#include <cstdint>

#include "common/prng.h"
#include "server/knobs.h"

namespace metasrv::server::top {

// Chooses the calls that the tables count. In each second it takes every call until they have cost
// knobs.top_sample_step, then one in two for the next knobs.top_sample_step, then one in four, and so on. So the work
// grows with the logarithm of the rate, and a sample's weight makes each count an unbiased estimate.
class Sampler {
 public:
  // The number of calls that this one stands for; 0: it is not sampled. A sample costs 1.
  [[nodiscard]] std::uint32_t Draw() {
    const std::uint32_t weight = 1U << std::min(cost_ / knobs.top_sample_step, kDoublingsMax);
    if ((random_.Next() & (weight - 1)) != 0) return 0;
    ++cost_;
    return weight;
  }
  // For a sample that was more work.
  void Charge(std::uint64_t cost) { cost_ += cost; }
  void StartSecond() { cost_ = 0; }

 private:
  static constexpr std::uint64_t kDoublingsMax = 16;

  Prng random_{0};
  std::uint64_t cost_ = 0;
};

}  // namespace metasrv::server::top
