#pragma once

#include "lifecycle/step/deadline.h"
#include "lifecycle/step/effects.h"
#include "lifecycle/step/next.h"

// A node whose data is corrupt discards nothing until the other voters have shown that they can replace it
// (docs/decisions/0045).
namespace metasrv::lifecycle {

// The log is corrupt, and the node waits until the other voters can do without it.
// It waits with kJoin, kCorrupt and kOtherCluster.
class Corrupt {
 public:
  static constexpr StateName kName = StateName::kCorrupt;

  explicit Corrupt(const Facts& facts) : deadline_(facts) {}

  [[nodiscard]] Next Step(const Facts& facts, Effects& effects) const;

 private:
  Deadline deadline_;
};

// A node whose state alone is corrupt or quarantined votes, and so passes through the ordinary states. This function is
// given each `wait` of theirs, and returns that, a better reason, or the Failure that ends the node.
[[nodiscard]] Next WatchStateRepair(const Facts& facts, Wait wait);

}  // namespace metasrv::lifecycle
