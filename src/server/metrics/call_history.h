#pragma once

#include <cstddef>
#include <deque>

#include "common/tally.h"

namespace metasrv::server {

// What clients of this node did over the last minutes, a step of a few seconds at a time.
class CallHistory {
 public:
  struct Kind {
    double per_second = 0;
    double slow_millis = 0;  // 99 of 100 calls took at most so long; 0: there were none
  };
  struct Step {
    Kind reads;
    Kind writes;
  };

  // `passed` since the last call. The first call only begins.
  void Add(DurationTotals reads, DurationTotals writes, Duration passed);
  // The oldest one first.
  [[nodiscard]] const std::deque<Step>& steps() const { return steps_; }

 private:
  DurationTotals reads_;
  DurationTotals writes_;
  bool began_ = false;
  std::deque<Step> steps_;
};

}  // namespace metasrv::server
