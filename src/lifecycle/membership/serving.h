#pragma once

#include "lifecycle/step/effects.h"
#include "lifecycle/step/next.h"

namespace metasrv::lifecycle {

// The start has completed. The node may still have to join: its start can complete before it is a voter, and a join
// request from a copy of its directory can take its vote away.
// It waits with kRemoved, kDiverged, kLeftBehind and kDivergedFromFork.
class Serving {
 public:
  static constexpr StateName kName = StateName::kServing;

  [[nodiscard]] Next Step(const Facts& facts, Effects& effects);
  [[nodiscard]] Next OnJoinEnded(const Facts& facts, const JoinEnded& ended);

  [[nodiscard]] bool was_removed() const { return was_removed_; }

 private:
  bool was_removed_ = false;  // the cluster has removed the node, which keeps running but does not ask to join
};

}  // namespace metasrv::lifecycle
