#include "sim/checkers/invariants/watch_backlog.h"

namespace metasrv::sim {

void WatchBacklog::OnPoll(std::size_t lag_bytes, Instant now) {
  if (lag_bytes <= buffer_bytes_) fitted_at_ = now;
}

void WatchBacklog::OnEndedAsTooSlow(std::size_t lag_bytes, Instant now) {
  if (lag_bytes > buffer_bytes_ && now - fitted_at_ >= Duration::Seconds(1)) return;
  verdict_.Broken(kWatchEndsHaveCause, watch_name_ + " is ended with a lag of " + std::to_string(lag_bytes) +
                                           " bytes, " + std::to_string((now - fitted_at_).millis()) +
                                           " ms after its lag fitted");
}

}  // namespace metasrv::sim
