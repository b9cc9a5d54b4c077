#pragma once

#include <cstdint>
#include <map>

#include "common/ids.h"
#include "common/time.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kLogTimeGoesOn = {
    "log time does not stand still",
    "Between two writes that a leader took in one term, log time goes on almost as fast as the node's monotonic clock, "
    "whatever its wall clock does.",
    "docs/decisions/0006"};

// Checks that the times in log entries advance about as fast as the monotonic clock of the leader that wrote them.
class LogTime {
 public:
  explicit LogTime(Verdict& verdict) : verdict_(verdict) {}

  // `leader` received a write at `begun` and answered it at `ended`, both by its own clock. The entry has the log time
  // `time`, in milliseconds. Requires: calls come in the order of `ended`.
  void OnWritten(NodeId leader, Instant begun, Instant ended, std::uint64_t time);
  // Forgets the node's earlier writes, because other leaders have set the log time since then.
  void OnElected(NodeId node) { last_.erase(node); }

 private:
  struct LastWrite {
    Instant ended;
    std::uint64_t time = 0;
  };
  Verdict& verdict_;
  std::map<NodeId, LastWrite> last_;
};

}  // namespace metasrv::sim
