#include "sim/checkers/ordinary_check.h"

#include <algorithm>
#include <utility>

namespace metasrv::sim {

void OrdinaryCheck::OnCallFailed(const std::string& call, const net::Status& status) {
  verdict_.Broken(kNoCallFails,
                  call + " fails with " + std::to_string(std::to_underlying(status.code)) + ": " + status.text);
}

void OrdinaryCheck::OnResent(const std::string& write, std::size_t entries) {
  if (entries > 1) verdict_.Broken(kResentOnce, write + " is in the log " + std::to_string(entries) + " times");
}

void OrdinaryCheck::OnCacheNotReady(const std::string& cache, Instant since, Instant now) {
  if (now - since <= kCacheWaitMax) return;
  verdict_.NotLive(kCacheBecomesReady, cache + " is not ready after " + std::to_string((now - since).millis()) + " ms");
}

void OrdinaryCheck::OnWaited(const std::string& what, Instant since, Instant now) {
  for (const auto& [begin, stall] : stalls_) {
    const Duration waited = std::min(now, stall.end) - std::max(since, begin);
    if (waited <= kStallDelayMax) continue;
    verdict_.NotLive(kStallDelaysNothing, what + " waits for " + std::to_string(waited.millis()) +
                                              " ms while the disk of " + Name(stall.node) + " stalls");
  }
}

void OrdinaryCheck::OnWatchEvent(const std::string& watch, LogIndex index, Instant now,
                                 std::span<const io::SimExecutor::SlowJob> slow_jobs) {
  const auto applied = applied_at_.upper_bound(index);
  if (applied == applied_at_.end()) return;
  Duration slow;
  for (const auto& [begin, end] : slow_jobs)
    slow = slow + std::max(std::min(now, end) - std::max(applied->second, begin), Duration());
  OnWaited("an event of " + watch, applied->second + slow, now);
}

}  // namespace metasrv::sim
