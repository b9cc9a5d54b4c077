#pragma once

#include <cstddef>
#include <optional>

#include "common/time.h"
#include "consensus/options.h"

namespace metasrv {

// Limits the bytes of entries or snapshot chunks in flight to one member. Heartbeats and status calls queue behind
// those bytes, so a slow link needs a small window, while a fast or high-latency link needs a large one. The window
// adapts to keep the queueing delay near half a heartbeat interval. The queueing delay is the round-trip time minus the
// shortest one seen.
class SendWindow {
 public:
  // `bytes` is the initial window size.
  explicit SendWindow(std::size_t bytes) : bytes_(bytes) {}

  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  // Returns whether a round trip is being measured. Only one is measured at a time.
  [[nodiscard]] bool is_timing() const { return sent_at_.has_value(); }

  // Starts to time a message that was sent behind the bytes in flight. Requires: !is_timing().
  void BeginRoundTrip(Instant now) { sent_at_ = now; }
  // Resizes the window, to at most `bytes_max`, when the timed message is answered. Requires: is_timing().
  void EndRoundTrip(Instant now, std::size_t bytes_max, const RaftOptions& options);
  // Halves the window.
  void Shrink(std::size_t bytes_max, const RaftOptions& options);

 private:
  std::size_t bytes_;
  std::optional<Instant> sent_at_;
  std::optional<Duration> shortest_;  // the shortest round-trip time so far
};

}  // namespace metasrv
