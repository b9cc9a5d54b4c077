#pragma once

#include <cstddef>
#include <deque>

#include "common/tally.h"

namespace metasrv::server {

// The rate and latency of this node's client calls over the last minutes, in steps of a few seconds. The cluster page
// charts them.
class CallHistory {
 public:
  struct CallStats {
    double per_second = 0;
    double p99_millis = 0;  // the 99th percentile of the latency; 0 if there were no calls
  };
  struct Step {
    CallStats reads;
    CallStats writes;
  };

  // Adds a step from the cumulative totals. `passed` is the time since the previous call. The first call only records
  // the baseline.
  void Add(DurationTotals reads, DurationTotals writes, Duration passed);
  // Returns the steps, the oldest first.
  [[nodiscard]] const std::deque<Step>& steps() const { return steps_; }

 private:
  DurationTotals reads_;
  DurationTotals writes_;
  bool began_ = false;
  std::deque<Step> steps_;
};

}  // namespace metasrv::server
