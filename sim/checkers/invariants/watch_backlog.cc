#include "sim/checkers/invariants/watch_backlog.h"

namespace metasrv::sim {

// The node checks once a second and needs two checks, and a third if the watch has just taken something.
void WatchBacklog::OnPoll(std::size_t lag_bytes, Instant now) {
  if (lag_bytes <= buffer_bytes_) {
    fitted_at_ = now;
    stuck_polls_ = 0;
  } else if (poll_interval_ * stuck_polls_++ > Duration::Seconds(4)) {
    verdict_.Broken(kWatchEndsHaveCause,
                    watch_name_ + " is kept with a lag of " + std::to_string(lag_bytes) + " bytes");
  }
}

void WatchBacklog::OnEndedAsTooSlow(std::size_t lag_bytes, Instant now) {
  if (lag_bytes > buffer_bytes_ && now - fitted_at_ >= Duration::Seconds(1)) return;
  verdict_.Broken(kWatchEndsHaveCause, watch_name_ + " is ended with a lag of " + std::to_string(lag_bytes) +
                                           " bytes, " + std::to_string((now - fitted_at_).millis()) +
                                           " ms after its lag fitted");
}

}  // namespace metasrv::sim
