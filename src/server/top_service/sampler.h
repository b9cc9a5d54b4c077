#pragma once

#include <algorithm>
#include <cstdint>

#include "common/prng.h"
#include "server/knobs.h"

namespace metasrv::server::top {

// Chooses the calls that the tables of `top` count. In each second it samples every call until the samples have cost
// knobs.top_sample_step, then one call in two for the same cost, then one in four, and so on. So the work grows with
// the logarithm of the call rate, and the weights of the samples make each count an unbiased estimate.
class Sampler {
 public:
  // Returns the weight of the next call, which is the number of calls that it stands for, or 0 if it is not sampled. A
  // sample costs 1.
  [[nodiscard]] std::uint32_t Draw() {
    const std::uint32_t weight = 1U << std::min(cost_ / knobs.top_sample_step, kDoublingsMax);
    if ((random_.Next() & (weight - 1)) != 0) return 0;
    ++cost_;
    return weight;
  }
  // Adds to the cost of a sample that took extra work, such as one with many keys.
  void Charge(std::uint64_t cost) { cost_ += cost; }
  void StartSecond() { cost_ = 0; }

 private:
  static constexpr std::uint64_t kDoublingsMax = 16;

  Prng random_{0};
  std::uint64_t cost_ = 0;
};

}  // namespace metasrv::server::top
