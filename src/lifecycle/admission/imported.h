#pragma once

#include <optional>

#include "lifecycle/step/deadline.h"
#include "lifecycle/step/effects.h"
#include "lifecycle/step/next.h"

namespace metasrv::lifecycle {

// The directory is an import that no cluster has recorded. Either a whole cluster is being restored, or one member
// returns to a cluster that still has survivors (probes/evidence.h).
// It waits with kSurvivor, or with an obstacle.
class Imported {
 public:
  static constexpr StateName kName = StateName::kImported;

  Imported(const Facts& facts, const ToImported& how) : until_(how.until), deadline_(facts) {}

  [[nodiscard]] Next Step(const Facts& facts, Effects& effects);

 private:
  [[nodiscard]] Next AwaitRefusingLeader(const Facts& facts) const;

  Instant until_;
  Deadline deadline_;
  std::optional<Endpoint> survivor_;  // a survivor is remembered until it answers differently
};

}  // namespace metasrv::lifecycle
