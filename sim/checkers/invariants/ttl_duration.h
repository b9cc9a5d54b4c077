#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "common/time.h"
#include "consensus/membership.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kTtlIsDuration = {"a time to live is a duration",
                                            "No record expires before its time to live has passed since its request, "
                                            "but for the errors of the clocks that log time follows.",
                                            "docs/decisions/0006"};
inline constexpr Property kLagExtendsTtl = {"a lag shortens no time to live",
                                            "While log time lags, the leader extends every time to live.",
                                            "docs/decisions/0006"};

// Compares the life of every record that has a time to live with the true time.
class TtlDuration {
 public:
  // The moment of a request.
  struct Asked {
    std::int64_t wall_ms = 0;  // the true time
    Duration elapsed;          // by the fastest monotonic clocks, since the run began
  };

  explicit TtlDuration(Verdict& verdict) : verdict_(verdict) {}

  // The errors of a clock are its readings minus the true times. Returns whether OnVoters must follow.
  bool OnClock(NodeId machine, NodeId node, std::int64_t wall_error_ms, Duration monotonic_error);
  void OnVoters(const NodeSet& voters);
  // Follows the readings of all clocks at `now`.
  void OnTime(Instant now, std::int64_t wall_ms);

  [[nodiscard]] Asked now() const { return now_; }
  // An entry of `log_time` has the times to live `logged` for a request that had `sent`. Both are sorted.
  void OnEntry(const Asked& asked, const std::vector<std::uint64_t>& sent, const std::vector<std::uint64_t>& logged,
               std::uint64_t log_time);
  // An entry or a read has that time, so earlier expiry times have passed.
  void OnLogTime(std::uint64_t log_time);
  // The last entry's time was behind the wall clocks.
  [[nodiscard]] bool lags() const { return lags_; }

 private:
  struct Range {
    std::int64_t low = 0;
    std::int64_t high = 0;
  };
  struct Grant {
    std::int64_t ttl_ms = 0;
    std::int64_t lag_ms = 0;
    Duration asked;
  };

  Verdict& verdict_;
  std::map<NodeId, Range> wall_errors_;          // by node, of the whole run, because a leader keeps old readings
  std::map<NodeId, Duration> monotonic_errors_;  // by machine
  Range followed_;                               // the wall errors that log time may have followed
  Duration gain_;                                // of the fastest monotonic clock since OnTime
  Instant time_;
  Asked now_;
  std::multimap<std::uint64_t, Grant> grants_;  // by expiry time
  bool lags_ = false;
};

}  // namespace metasrv::sim
