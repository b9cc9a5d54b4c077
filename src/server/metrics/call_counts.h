#pragma once

#include <prometheus/metric_family.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "common/time.h"
#include "server/api/observer.h"
#include "server/metrics/call_history.h"

namespace metasrv::server {

// A number that one thread changes and any thread reads. Unlike a counter that anybody may change it locks no memory,
// which matters for what is counted with every call.
class Tally {
 public:
  void Add(std::uint64_t count) { count_.store(value() + count, std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t value() const { return count_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::uint64_t> count_ = 0;
};

// How many calls took how long.
class DelayTally {
 public:
  // Upper ends of the first places; the last place has none.
  static constexpr std::array<double, 30> kBoundsMs = {
      1,   2,   3,   4,    5,    7,    10,   20,   30,   40,    50,    70,    100,   200,   300,
      400, 500, 700, 1000, 2000, 3000, 4000, 5000, 7000, 10000, 20000, 30000, 40000, 50000, 70000};
  static constexpr std::size_t kPlaces = kBoundsMs.size() + 1;

  void Add(Duration took);
  [[nodiscard]] std::uint64_t calls(std::size_t place) const { return calls_[place].value(); }
  [[nodiscard]] double sum_ms() const { return static_cast<double>(micros_.value()) / 1000; }

 private:
  std::array<Tally, kPlaces> calls_;
  Tally micros_;
};

// The calls of clients since the process began (administration.md §4.5). Counted on the node's loop, read by any
// thread.
class CallCounts {
 public:
  void CallStarted(std::size_t request_bytes);
  void CallEnded(const CallOutcome& outcome);
  void Sent(std::size_t reply_bytes) { sent_bytes_.Add(reply_bytes); }
  void ItemsSent(ItemKind kind, std::size_t count) { items_[static_cast<std::size_t>(kind)].Add(count); }
  void ReadFailed() { reads_failed_.Add(1); }

  [[nodiscard]] CallTotals Totals(CallKind kind) const;
  void Collect(std::vector<prometheus::MetricFamily>& out) const;

 private:
  [[nodiscard]] const DelayTally& Delays(CallKind kind) const { return delays_[static_cast<std::size_t>(kind)]; }

  Tally started_;
  Tally failed_;
  Tally received_bytes_;
  Tally sent_bytes_;
  Tally reads_failed_;
  std::array<DelayTally, 3> delays_;  // by CallKind
  std::array<Tally, 6> items_;        // by ItemKind
};

}  // namespace metasrv::server
