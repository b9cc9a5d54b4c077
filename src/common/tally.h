#pragma once

#include <atomic>
#include <cmath>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "common/time.h"

// Counters that one thread writes and any thread reads. They use no locked instructions, so they are cheap enough to
// count every call.
namespace metasrv {

// A counter with a single writer.
class Tally {
 public:
  void Add(std::uint64_t count) { count_.store(value() + count, std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t value() const { return count_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::uint64_t> count_ = 0;
};

// A snapshot of a DurationTally.
struct DurationTotals {
  std::uint64_t count = 0;
  // Cumulative buckets: an upper bound in milliseconds, and the number of durations up to that bound. The bounds
  // ascend, and the last one is infinite.
  std::vector<std::pair<double, std::uint64_t>> took = {};
  double sum_millis = 0;
};

// A histogram of durations.
class DurationTally {
 public:
  // Requires: the bucket bounds `bounds_millis` ascend, and outlive this object.
  explicit DurationTally(std::span<const int> bounds_millis) : bounds_(bounds_millis), buckets_(bounds_.size() + 1) {}

  void Add(Duration took) {
    std::size_t bucket = 0;
    while (bucket < bounds_.size() && took > Duration::Millis(bounds_[bucket])) ++bucket;
    buckets_[bucket].Add(1);
    micros_.Add(static_cast<std::uint64_t>(took.micros()));
  }
  // Returns the number of recorded durations. Unlike Totals(), it does not allocate.
  [[nodiscard]] std::uint64_t count() const {
    std::uint64_t sum = 0;
    for (const Tally& bucket : buckets_) sum += bucket.value();
    return sum;
  }
  [[nodiscard]] DurationTotals Totals() const {
    DurationTotals totals{.sum_millis = static_cast<double>(micros_.value()) / 1000};
    for (std::size_t i = 0; i < buckets_.size(); ++i) {
      totals.took.emplace_back(i < bounds_.size() ? bounds_[i] : HUGE_VAL, totals.count += buckets_[i].value());
    }
    return totals;
  }

 private:
  const std::span<const int> bounds_;
  std::vector<Tally> buckets_;
  Tally micros_;  // the sum of all recorded durations
};

}  // namespace metasrv
