#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include "common/commit_delay.h"

namespace metasrv::node {

// Accumulates how long the leader's oldest unapplied entry has waited for the log, the applier and the peers. Every
// later entry waits behind it, so the difference of two readings explains the latency of any commit between them.
class CommitWaits {
 public:
  using Reading = std::array<Duration, 3>;  // the total waiting times, indexed by CommitDelay

  // Attributes the time from `now` on to `wait`. Requires: `wait` is kLogWrite, kApply or kPeer.
  void Enter(CommitDelay wait, Instant now) {
    totals_ = Read(now);
    current_ = wait;
    since_ = now;
  }

  [[nodiscard]] Reading Read(Instant now) const {
    Reading reading = totals_;
    Duration& current = reading.at(std::to_underlying(current_));
    current = current + (now - since_);
    return reading;
  }

  [[nodiscard]] CommitDelay LongestSince(const Reading& before, Instant now) const {
    Reading waits = Read(now);
    for (std::size_t i = 0; i < waits.size(); ++i) waits[i] = waits[i] - before[i];
    return static_cast<CommitDelay>(std::ranges::max_element(waits) - waits.begin());
  }

 private:
  Reading totals_{};
  CommitDelay current_ = CommitDelay::kLogWrite;
  Instant since_;
};

}  // namespace metasrv::node
