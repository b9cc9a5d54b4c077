#pragma once

#include <cstdint>
#include <map>

#include "common/ids.h"
#include "common/time.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kLogTimeGoesOn = {
    "log time does not stand still",
    "Between two writes that a leader took in one term, log time goes on almost as fast as the node's monotonic clock, "
    "whatever its wall clock does.",
    "docs/decisions/0006"};

// Holds the times of log entries against the monotonic clock of the leader that wrote them.
class LogTime {
 public:
  explicit LogTime(Verdict& verdict) : verdict_(verdict) {}

  // `leader` was asked for a write at `begun` and answered at `ended`, both by its own clock; the entry carries `time`,
  // in milliseconds. Calls come in the order of `ended`.
  void OnWritten(NodeId leader, Instant begun, Instant ended, std::uint64_t time);
  // Until then the node has followed the log time of other leaders.
  void OnElected(NodeId node) { last_.erase(node); }

 private:
  struct Seen {
    Instant ended;
    std::uint64_t time = 0;
  };
  Verdict& verdict_;
  std::map<NodeId, Seen> last_;
};

}  // namespace metasrv::sim
