#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "common/time.h"

namespace metasrv::server {

// Reads or writes since the process began.
struct CallTotals {
  std::uint64_t count = 0;
  // Upper end in milliseconds, and how many calls took at most so long; ascending, the last one has no end.
  std::vector<std::pair<double, std::uint64_t>> took = {};
};

// What clients of this node did over the last minutes, a step of a few seconds at a time.
class CallHistory {
 public:
  static constexpr std::size_t kStepsMax = 150;

  struct Kind {
    double per_second = 0;
    double slow_millis = 0;  // 99 of 100 calls took at most so long; 0: there were none
  };
  struct Step {
    Kind reads;
    Kind writes;
  };

  // `passed` since the last call. The first call only begins.
  void Add(CallTotals reads, CallTotals writes, Duration passed);
  // The oldest one first.
  [[nodiscard]] const std::deque<Step>& steps() const { return steps_; }

 private:
  CallTotals reads_;
  CallTotals writes_;
  bool began_ = false;
  std::deque<Step> steps_;
};

}  // namespace metasrv::server
