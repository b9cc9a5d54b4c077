#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <numeric>

#include "common/time.h"

namespace metasrv::io {

// How long the turns of a loop took. One thread records, any thread reads.
class TurnTimes {
 public:
  // Upper ends of the buckets; the last bucket has none.
  static constexpr std::array<std::int64_t, 10> kBucketMillis = {1, 2, 5, 10, 20, 50, 100, 200, 500, 1000};
  using Counts = std::array<std::uint64_t, kBucketMillis.size() + 1>;

  void Begin(Instant now) { began_ = now; }
  void End(Instant now) {
    const Duration took = now - began_;
    std::size_t bucket = 0;
    while (bucket < kBucketMillis.size() && took > Duration::Millis(kBucketMillis[bucket])) ++bucket;
    Add(counts_[bucket], 1);
    Add(sum_micros_, static_cast<std::uint64_t>(took.micros()));
  }
  [[nodiscard]] Counts counts() const {
    Counts counts{};
    for (std::size_t i = 0; i < counts.size(); ++i) counts[i] = counts_[i].load(std::memory_order_relaxed);
    return counts;
  }
  [[nodiscard]] std::uint64_t count() const {
    const Counts by_bucket = counts();
    return std::reduce(by_bucket.begin(), by_bucket.end());
  }
  [[nodiscard]] std::uint64_t sum_micros() const { return sum_micros_.load(std::memory_order_relaxed); }

 private:
  static void Add(std::atomic<std::uint64_t>& to, std::uint64_t value) {
    to.store(to.load(std::memory_order_relaxed) + value, std::memory_order_relaxed);
  }

  Instant began_;  // of the thread that records
  std::array<std::atomic<std::uint64_t>, kBucketMillis.size() + 1> counts_{};
  std::atomic<std::uint64_t> sum_micros_ = 0;
};

}  // namespace metasrv::io
