#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "common/time.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kWatchEndsHaveCause = {
    "a watch ends for a cause",
    "A watch ends as too slow only after it has lagged by more than its buffer for a second. Any other reason that a "
    "node gives for an end is true.",
    "docs/decisions/0023"};

// Checks the end of one watch against its lag, which the caller derives from the model.
class WatchBacklog {
 public:
  // `start` is when the watch begins.
  WatchBacklog(std::string watch_name, std::size_t buffer_bytes, Instant start, Verdict& verdict)
      : watch_name_(std::move(watch_name)), buffer_bytes_(buffer_bytes), verdict_(verdict), fitted_at_(start) {}

  // The watch has yet to take `lag_bytes`. The caller passes 0 during the initial flush, which has no limit.
  void OnPoll(std::size_t lag_bytes, Instant now);
  void OnEndedAsTooSlow(std::size_t lag_bytes, Instant now);

 private:
  const std::string watch_name_;
  const std::size_t buffer_bytes_;
  Verdict& verdict_;
  Instant fitted_at_;  // the last poll at which the lag fitted into the buffer
};

}  // namespace metasrv::sim
