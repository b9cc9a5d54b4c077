#include "sim/checkers/invariants/ttl_duration.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

namespace metasrv::sim {
namespace {

// A leader uses its own wall clock if that is within this distance of the majority's clocks, and does not treat a
// smaller difference as a lag (decision 0006).
constexpr std::int64_t kAgreementMs = 1000;
constexpr std::int64_t kRoundingMs = 3;

}  // namespace

bool TtlDuration::OnClock(NodeId machine, NodeId node, std::int64_t wall_error_ms, Duration monotonic_error) {
  Duration& known = monotonic_errors_.try_emplace(machine, monotonic_error).first->second;
  gain_ = std::max(gain_, monotonic_error - known);
  known = monotonic_error;
  Range& range = wall_errors_[node];
  if (range.low <= wall_error_ms && wall_error_ms <= range.high) return false;
  range = {std::min(range.low, wall_error_ms), std::max(range.high, wall_error_ms)};
  return true;
}

void TtlDuration::OnVoters(const NodeSet& voters) {
  if (voters.empty()) return;
  std::vector<std::int64_t> lows;
  std::vector<std::int64_t> highs;
  for (const NodeId voter : voters) {
    lows.push_back(wall_errors_[voter].low);
    highs.push_back(wall_errors_[voter].high);
  }
  std::ranges::sort(lows);
  std::ranges::sort(highs, std::greater());
  const std::size_t last_of_majority = voters.size() / 2;
  followed_errors_.low = std::min(followed_errors_.low, lows.at(last_of_majority));
  followed_errors_.high =
      std::max(followed_errors_.high, std::min(highs.front(), highs.at(last_of_majority) + kAgreementMs));
}

void TtlDuration::OnTime(Instant now, std::int64_t wall_ms) {
  now_ = {wall_ms, now_.elapsed + (now - time_) + gain_};
  time_ = now;
  gain_ = Duration();
}

void TtlDuration::OnEntry(const RequestTime& requested_at, const std::vector<std::uint64_t>& sent,
                          const std::vector<std::uint64_t>& logged, std::uint64_t log_time) {
  const std::int64_t lag_ms =
      std::max<std::int64_t>(requested_at.wall_ms + followed_errors_.low - std::int64_t(log_time), 0);
  lags_ = lag_ms > kAgreementMs;
  for (std::size_t i = 0; i < sent.size() && sent[i] <= INT32_MAX; ++i) {
    if (lag_ms > 3 * kAgreementMs && sent[i] > 0 && logged.at(i) == sent[i]) {
      verdict_.Broken(kLagExtendsTtl, "log time lags by " + std::to_string(lag_ms) + " ms, and a time to live of " +
                                          std::to_string(sent[i]) + " ms is not extended");
    }
    grants_.emplace(log_time + logged.at(i), Grant{static_cast<std::int64_t>(sent[i]), lag_ms, requested_at.elapsed});
  }
}

void TtlDuration::OnLogTime(std::uint64_t log_time) {
  while (!grants_.empty() && grants_.begin()->first < log_time) {
    const Grant grant = grants_.extract(grants_.begin()).mapped();
    const std::int64_t lifetime_ms = (now_.elapsed - grant.requested_at).millis();
    const std::int64_t error_ms =
        followed_errors_.high - followed_errors_.low + std::min(grant.lag_ms, 2 * kAgreementMs);
    if (lifetime_ms + error_ms + kRoundingMs >= grant.ttl_ms) continue;
    verdict_.Broken(kTtlIsDuration, "a time to live of " + std::to_string(grant.ttl_ms) + " ms ends after " +
                                        std::to_string(lifetime_ms) + " ms; the clocks explain " +
                                        std::to_string(error_ms) + " ms");
  }
}

}  // namespace metasrv::sim
