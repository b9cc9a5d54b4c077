#include "consensus/send_window.h"

#include <algorithm>

#include "common/check.h"

namespace metasrv {

void SendWindow::EndRoundTrip(Instant now, std::size_t bytes_max, const RaftOptions& options) {
  CHECK(is_timing());
  const Duration round_trip = now - *sent_at_;
  sent_at_.reset();
  shortest_ = std::min(shortest_.value_or(round_trip), round_trip);
  const Duration queueing = round_trip - *shortest_;
  const Duration target = options.heartbeat_interval / 2;
  if (queueing > target) return Shrink(bytes_max, options);
  // The delay grows with the window, so each factor keeps it near the target. The shortest round trip may itself
  // contain queueing, so only one that is short as a whole allows the larger factor.
  const std::size_t factor = round_trip < target / 8 ? 4 : queueing < target / 2 ? 2 : 1;
  bytes_ = std::min(std::min(bytes_, bytes_max) * factor, bytes_max);
}

void SendWindow::Shrink(std::size_t bytes_max, const RaftOptions& options) {
  bytes_ = std::min(std::max(std::min(bytes_, bytes_max) / 2, options.window_bytes_min), bytes_max);
}

}  // namespace metasrv
