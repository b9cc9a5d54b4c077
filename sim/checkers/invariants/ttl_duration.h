#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "common/time.h"
#include "consensus/membership.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kTtlIsDuration = {"a time to live is a duration",
                                            "No record expires before its time to live has passed since its request, "
                                            "but for the errors of the clocks that log time follows.",
                                            "docs/decisions/0006"};
inline constexpr Property kLagExtendsTtl = {"a lag shortens no time to live",
                                            "While log time lags, the leader extends every time to live.",
                                            "docs/decisions/0006"};

// Checks that no record expires before its time to live has passed in true time, allowing for the errors of the clocks
// that log time may follow.
class TtlDuration {
 public:
  // The time at which a client sent a request.
  struct RequestTime {
    std::int64_t wall_ms = 0;  // The true wall time.
    Duration elapsed;          // The time since the run began, by the fastest monotonic clock.
  };

  explicit TtlDuration(Verdict& verdict) : verdict_(verdict) {}

  // Records the errors of one machine's clocks: their readings minus the true times. Returns true if the node's range
  // of wall clock errors has grown, and the caller must then call OnVoters.
  bool OnClock(NodeId machine, NodeId node, std::int64_t wall_error_ms, Duration monotonic_error);
  // Widens the range of errors that log time may have followed, by the clocks of a majority of `voters`.
  void OnVoters(const NodeSet& voters);
  // Advances the true time. Call it after OnClock for all clocks at `now`.
  void OnTime(Instant now, std::int64_t wall_ms);

  [[nodiscard]] RequestTime now() const { return now_; }
  // Records an applied entry with the time `log_time`. `sent` holds the times to live of the request, and `logged`
  // those of the entry. Both are sorted.
  void OnEntry(const RequestTime& requested_at, const std::vector<std::uint64_t>& sent,
               const std::vector<std::uint64_t>& logged, std::uint64_t log_time);
  // Checks the records that have expired, now that an entry or a read has the time `log_time`.
  void OnLogTime(std::uint64_t log_time);
  // Returns whether the log time of the last entry was behind the wall clocks.
  [[nodiscard]] bool lags() const { return lags_; }

 private:
  struct Range {
    std::int64_t low = 0;
    std::int64_t high = 0;
  };
  // A time to live that a record was given.
  struct Grant {
    std::int64_t ttl_ms = 0;
    std::int64_t lag_ms = 0;  // How far log time lagged at the write.
    Duration requested_at;
  };

  Verdict& verdict_;
  // For each node, the range over the whole run, because a leader may keep old readings.
  std::map<NodeId, Range> wall_errors_;
  std::map<NodeId, Duration> monotonic_errors_;  // The last error of each machine.
  Range followed_errors_;                        // The wall clock errors that log time may have followed.
  Duration gain_;                                // The largest gain of a monotonic clock since OnTime.
  Instant time_;
  RequestTime now_;
  std::multimap<std::uint64_t, Grant> grants_;  // By expiry time.
  bool lags_ = false;
};

}  // namespace metasrv::sim
