#include "sim/checkers/invariants/watch_span.h"

#include <cstdint>
#include <string>

namespace metasrv::sim {
namespace {

// A node ends its watches after it has been behind or without a leader for this many election timeouts.
constexpr std::int64_t kElectionTimeoutsBeforeEnd = 10;

}  // namespace

void WatchSpan::OnBegun(LogIndex start, Instant now) {
  begun_at_ = now;
  if (start >= visible_end_) return;
  verdict_.Broken(kWatchBeginsCurrent, Name(node_) + " begins after " + std::to_string(start.value()) + " entries; " +
                                           std::to_string(visible_end_.value()) + " were applied");
}

void WatchSpan::OnEndedAsOutOfTouch(bool is_member, Instant now) {
  if (!is_member || now - begun_at_ >= election_timeout_ * kElectionTimeoutsBeforeEnd) return;
  verdict_.Broken(kWatchEndIsNeeded,
                  Name(node_) + " ends one after " + std::to_string((now - begun_at_).millis()) + " ms");
}

}  // namespace metasrv::sim
