#pragma once

#include <algorithm>
#include <array>
#include <functional>

#include "io/log_store.h"

namespace metasrv::stores {

// Keeps the latencies of the log's last writes. It reports their median, which one outlier does not move. Samples
// expire, because old ones say nothing about the disk's present state.
class RecentLatencies {
 public:
  static constexpr Duration kValidity = Duration::Seconds(20);

  void Add(Instant now, Duration latency) {
    std::shift_right(samples_.begin(), samples_.end(), 1);
    samples_.front() = {now + kValidity, latency};
  }

  [[nodiscard]] io::SyncLatency Summary(Instant now) const {
    std::array<Duration, kSamplesMax> valid{};
    std::size_t count = 0;
    for (; count < kSamplesMax && now < samples_[count].valid_until; ++count) valid[count] = samples_[count].latency;
    if (count < kSamplesMin) return {};
    std::ranges::sort(valid, std::greater());
    return {samples_.front().latency, valid[count / 2]};
  }

 private:
  static constexpr std::size_t kSamplesMin = 3;
  static constexpr std::size_t kSamplesMax = 9;
  struct Sample {
    Instant valid_until;
    Duration latency;
  };

  std::array<Sample, kSamplesMax> samples_{};  // the newest first
};

}  // namespace metasrv::stores
