#pragma once

#include <cstddef>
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

// Counts the backlog of one watch.
class WatchBacklog {
 public:
  WatchBacklog(std::string who, std::size_t bytes_max, Verdict& verdict)
      : who_(std::move(who)), bytes_max_(bytes_max), verdict_(verdict) {}

  // `is_kept`: the queue has not called the watch too slow.
  void OnPushed(std::size_t bytes, Instant now, bool is_kept);
  // The client takes a message, so the node has not ended the watch.
  void OnTaken(std::size_t bytes);

 private:
  const std::string who_;
  const std::size_t bytes_max_;
  Verdict& verdict_;
  std::size_t bytes_ = 0;
  std::optional<Instant> exceeded_since_;
  bool is_too_slow_ = false;
};

}  // namespace metasrv::sim
