#pragma once

#include <prometheus/metric_family.h>

#include <array>
#include <cstddef>
#include <vector>

#include "common/tally.h"
#include "server/api/observer.h"

namespace metasrv::server {

// Counters and latency histograms of the client calls since the process started (administration.md §4.5). They are
// updated on the node's loop, and may be read from any thread.
class CallCounts {
 public:
  void CallStarted(std::size_t request_bytes);
  void CallEnded(const CallOutcome& outcome);
  void Sent(std::size_t reply_bytes) { sent_bytes_.Add(reply_bytes); }
  void ItemsSent(ItemKind kind, std::size_t count) { items_[static_cast<std::size_t>(kind)].Add(count); }
  void ReadFailed() { reads_failed_.Add(1); }

  [[nodiscard]] DurationTotals Totals(CallKind kind) const { return delays_[static_cast<std::size_t>(kind)].Totals(); }
  void Collect(std::vector<prometheus::MetricFamily>& out) const;

 private:
  // The upper bounds of the histogram buckets, in milliseconds.
  static constexpr std::array kMillis = {1,    2,    3,    4,    5,     7,     10,    20,    30,    40,
                                         50,   70,   100,  200,  300,   400,   500,   700,   1000,  2000,
                                         3000, 4000, 5000, 7000, 10000, 20000, 30000, 40000, 50000, 70000};

  Tally started_;
  Tally failed_;
  Tally received_bytes_;
  Tally sent_bytes_;
  Tally reads_failed_;
  std::array<Tally, 6> items_;  // indexed by ItemKind
  // The latency histograms, indexed by CallKind.
  std::array<DurationTally, 3> delays_{DurationTally(kMillis), DurationTally(kMillis), DurationTally(kMillis)};
};

}  // namespace metasrv::server
