#include "server/metrics/call_history.h"

#include <cmath>
#include <utility>
#include "server/knobs.h"

namespace metasrv::server {
namespace {

constexpr double kQuantile = 0.99;

CallHistory::CallStats StatsOfStep(const DurationTotals& before, const DurationTotals& now, Duration passed) {
  CallHistory::CallStats stats;
  const std::uint64_t count = now.count - before.count;
  if (count == 0 || passed <= Duration()) return stats;
  stats.per_second = static_cast<double>(count) * 1e6 / static_cast<double>(passed.micros());
  for (std::size_t i = 0; i < now.took.size(); ++i) {
    const std::uint64_t earlier = i < before.took.size() ? before.took[i].second : 0;
    const auto [end, until_now] = now.took[i];
    // If p99 falls into the +Inf bucket, the largest finite bound is reported.
    if (std::isfinite(end)) stats.p99_millis = end;
    if (static_cast<double>(until_now - earlier) >= kQuantile * static_cast<double>(count)) break;
  }
  return stats;
}

}  // namespace

void CallHistory::Add(DurationTotals reads, DurationTotals writes, Duration passed) {
  if (began_) steps_.push_back({StatsOfStep(reads_, reads, passed), StatsOfStep(writes_, writes, passed)});
  if (steps_.size() > knobs.history_steps_max) steps_.pop_front();
  began_ = true;
  reads_ = std::move(reads);
  writes_ = std::move(writes);
}

}  // namespace metasrv::server
