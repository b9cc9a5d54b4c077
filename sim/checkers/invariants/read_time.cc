#include "sim/checkers/invariants/read_time.h"

#include <algorithm>
#include <string>
#include <utility>

namespace metasrv::sim {

void ReadTime::OnServed(NodeId node, WallMillis time, const Floor& floor) {
  if (floor.resets != floor_.resets) return;
  if (time < floor.time) {
    verdict_.Broken(kReadTimeGoesOn, Name(node) + " reads at " + std::to_string(time.value()) + " after a read at " +
                                         std::to_string(floor.time.value()));
  }
  floor_.time = std::max(floor_.time, time);
}

void ReadTime::OnElection() {
  if (!may_be_forgotten_) return;
  may_be_forgotten_ = false;
  floor_ = {WallMillis(), floor_.resets + 1};
}

}  // namespace metasrv::sim
