#include "sim/checkers/invariants/watch_progress.h"

#include <string>

namespace metasrv::sim {
namespace {

// A node ends its watches after it has been behind or without a leader for this many election timeouts.
constexpr std::int64_t kElectionTimeoutsBeforeEnd = 10;

}  // namespace

void WatchProgress::OnBegun(LogIndex start, Instant now) {
  begun_at_ = now;
  if (start >= due_end_) return;
  verdict_.Broken(kWatchBeginsCurrent, Name(node_) + " begins after " + std::to_string(start.value()) + " entries; " +
                                           std::to_string(due_end_.value()) + " were applied");
}

void WatchProgress::OnPoll(const PollResult& observed) {
  const bool is_current = observed.has_leader && observed.applied_end >= due_end_;
  if (is_current) due_end_ = observed.visible_end;
  stale_polls_ = is_current ? 0 : stale_polls_ + 1;
  // The node needs one probing read to notice that the problem has begun, and another one to notice that the time is
  // up.
  const Duration probe_max = timeouts_.election + timeouts_.leader_wait + timeouts_.write;
  if (timeouts_.election * stale_polls_ / kPollsPerElection <=
      timeouts_.election * kElectionTimeoutsBeforeEnd + probe_max * 2)
    return;
  verdict_.Broken(kWatchProgresses, Name(node_) + " keeps a watch open " +
                                        (observed.has_leader ? "and stays behind" : "without a leader"));
}

void WatchProgress::OnEndedAsOutOfTouch(bool is_member, Instant now) {
  if (!is_member || now - begun_at_ >= timeouts_.election / timeouts_.spread * kElectionTimeoutsBeforeEnd) return;
  verdict_.Broken(kWatchEndIsNeeded,
                  Name(node_) + " ends one after " + std::to_string((now - begun_at_).millis()) + " ms");
}

}  // namespace metasrv::sim
