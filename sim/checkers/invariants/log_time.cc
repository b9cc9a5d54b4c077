#include "sim/checkers/invariants/log_time.h"

#include <string>

namespace metasrv::sim {

void LogTime::OnWritten(NodeId leader, Instant begun, Instant ended, std::uint64_t time) {
  const auto last = last_.find(leader);
  if (last != last_.end() && begun > last->second.ended) {
    const std::int64_t passed = (begun - last->second.ended).millis();
    constexpr std::int64_t kRounding = 3;
    const std::int64_t least = passed * 9 / 10 - kRounding;
    if (least > 0 && time < last->second.time + static_cast<std::uint64_t>(least)) {
      verdict_.Broken(kLogTimeGoesOn, Name(leader) + " went from " + std::to_string(last->second.time) + " to " +
                                          std::to_string(time) + " in " + std::to_string(passed) + " ms");
    }
  }
  last_[leader] = {ended, time};
}

}  // namespace metasrv::sim
