#pragma once

#include <cstddef>
#include <optional>

#include "common/time.h"
#include "consensus/options.h"

namespace metasrv {

// How many bytes of entries or of a snapshot may be in flight to one member. Heartbeats and status calls queue behind
// those bytes, so a narrow link needs a small window, and a fast or long one needs a large window. The window follows
// the queueing delay, which is a round trip's excess over the shortest one, and keeps it near half a heartbeat
// interval.
class SendWindow {
 public:
  // `bytes`: the size at first.
  explicit SendWindow(std::size_t bytes) : bytes_(bytes) {}

  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  // One round trip is timed at a time.
  [[nodiscard]] bool is_timing() const { return sent_at_.has_value(); }

  // A message has been sent behind the window's bytes. Requires: !is_timing().
  void BeginRoundTrip(Instant now) { sent_at_ = now; }
  // That message has been answered. The window grows to `bytes_max` at most. Requires: is_timing().
  void EndRoundTrip(Instant now, std::size_t bytes_max, const RaftOptions& options);
  // Halves the window.
  void Shrink(std::size_t bytes_max, const RaftOptions& options);

 private:
  std::size_t bytes_;
  std::optional<Instant> sent_at_;
  std::optional<Duration> shortest_;
};

}  // namespace metasrv
