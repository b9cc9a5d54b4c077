#pragma once

#include "lifecycle/step/deadline.h"
#include "lifecycle/step/effects.h"
#include "lifecycle/step/next.h"

namespace metasrv::lifecycle {

// The directory has a stored *verdict*: its history diverges from that of its cluster. Either a leader has found that
// (docs/decisions/0051), or the node has bootstrapped in place of a lost directory. The node's history may have a
// quorum of its own, so the node stays out of elections for as long as the other history may serve clients.
// It waits with kDiverged.
class Diverged {
 public:
  static constexpr StateName kName = StateName::kDiverged;

  explicit Diverged(const Facts& facts) : deadline_(facts) {}

  [[nodiscard]] Next Step(const Facts& facts, Effects& effects) const;

 private:
  Deadline deadline_;
};

}  // namespace metasrv::lifecycle
