#include "sim/checkers/invariants/watch_backlog.h"

namespace metasrv::sim {

void WatchBacklog::OnPushed(std::size_t bytes, Instant now, bool is_kept) {
  bytes_ += bytes;
  if (bytes_ > bytes_max_ && !exceeded_since_) exceeded_since_ = now;
  is_too_slow_ = exceeded_since_ && now >= *exceeded_since_ + Duration::Seconds(1);
  if (is_kept != is_too_slow_) return;
  verdict_.Broken(kWatchEndsHaveCause, watch_name_ + (is_kept ? " is kept" : " is ended") + " with a backlog of " +
                                           std::to_string(bytes_) + " bytes");
}

void WatchBacklog::OnTaken(std::size_t bytes) {
  if (is_too_slow_) verdict_.Broken(kWatchEndsHaveCause, watch_name_ + " is too slow, and goes on");
  bytes_ -= bytes;
  if (bytes_ <= bytes_max_) exceeded_since_.reset();
}

}  // namespace metasrv::sim
