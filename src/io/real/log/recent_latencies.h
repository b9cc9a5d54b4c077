#pragma once

#include <algorithm>
#include <array>

#include "io/log_store.h"

namespace metasrv::io {

// The latencies of a log's last writes. One outlier does not move their median.
class RecentLatencies {
 public:
  void Add(Duration latency) {
    if (summary_.median == Duration()) samples_.fill(latency);
    std::ranges::rotate(samples_, samples_.begin() + 1);
    samples_.back() = latency;
    auto sorted = samples_;
    std::ranges::sort(sorted);
    summary_ = {latency, sorted[sorted.size() / 2]};
  }
  [[nodiscard]] const SyncLatency& summary() const { return summary_; }

 private:
  std::array<Duration, 9> samples_{};
  SyncLatency summary_;
};

}  // namespace metasrv::io
