#include "server/metrics/call_history.h"

#include <cmath>
#include <utility>
#include "server/knobs.h"

namespace metasrv::server {
namespace {

constexpr double kSlowShare = 0.99;

CallHistory::Kind KindOfStep(const DurationTotals& before, const DurationTotals& now, Duration passed) {
  CallHistory::Kind kind;
  const std::uint64_t count = now.count - before.count;
  if (count == 0 || passed <= Duration()) return kind;
  kind.per_second = static_cast<double>(count) * 1e6 / static_cast<double>(passed.micros());
  for (std::size_t i = 0; i < now.took.size(); ++i) {
    const std::uint64_t earlier = i < before.took.size() ? before.took[i].second : 0;
    const auto [end, until_now] = now.took[i];
    // Of a call that was longer than all ends, the last one is known.
    if (std::isfinite(end)) kind.slow_millis = end;
    if (static_cast<double>(until_now - earlier) >= kSlowShare * static_cast<double>(count)) break;
  }
  return kind;
}

}  // namespace

void CallHistory::Add(DurationTotals reads, DurationTotals writes, Duration passed) {
  if (began_) steps_.push_back({KindOfStep(reads_, reads, passed), KindOfStep(writes_, writes, passed)});
  if (steps_.size() > knobs.history_steps_max) steps_.pop_front();
  began_ = true;
  reads_ = std::move(reads);
  writes_ = std::move(writes);
}

}  // namespace metasrv::server
