#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "common/time.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kWatchEndsHaveCause = {
    "a watch ends for a cause",
    "A watch is too slow exactly when its backlog has exceeded the buffer for a second. Any other reason that a node "
    "gives for an end is true.",
    "docs/decisions/0023"};

// Tracks the bytes that are queued for one watch, and checks that the node ends the watch as too slow exactly when they
// have exceeded the buffer for a second.
class WatchBacklog {
 public:
  WatchBacklog(std::string watch_name, std::size_t bytes_max, Verdict& verdict)
      : watch_name_(std::move(watch_name)), buffer_bytes_(bytes_max), verdict_(verdict) {}

  // The backlog has no limit during an initial flush. Afterwards it may stay as large as it has become, but must not
  // grow.
  void OnFlushBegun() { bytes_max_ = SIZE_MAX; }
  void OnFlushEnded() { bytes_max_ = std::max(buffer_bytes_, bytes_); }
  // A message of `bytes` was queued. `is_kept` is false if the node's queue has declared the watch too slow.
  void OnPushed(std::size_t bytes, Instant now, bool is_kept);
  // The client has taken a message from the queue, which shows that the node has not ended the watch.
  void OnTaken(std::size_t bytes);

 private:
  const std::string watch_name_;
  const std::size_t buffer_bytes_;
  Verdict& verdict_;
  std::size_t bytes_max_ = buffer_bytes_;
  std::size_t bytes_ = 0;
  std::optional<Instant> exceeded_since_;
  bool is_too_slow_ = false;
};

}  // namespace metasrv::sim
