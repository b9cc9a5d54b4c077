#pragma once

#include <optional>
#include <string>

#include "lifecycle/step/deadline.h"
#include "lifecycle/step/effects.h"
#include "lifecycle/step/next.h"

namespace metasrv::lifecycle {

// The node waits for a leader, and then brings its record in the node table up to date.
// It waits with kNoLeader, kDiverged, kForeignLeader, kLeftBehind and kDivergedFromFork, or with an obstacle.
class Registering {
 public:
  static constexpr StateName kName = StateName::kRegistering;

  Registering(const Facts& facts, const ToRegistering& how) : must_write_(how.must_write), deadline_(facts) {}

  [[nodiscard]] Next Step(const Facts& facts, Effects& effects);
  // `call` is the request that has ended.
  [[nodiscard]] Next OnEnded(const Facts& facts, Registration call, const RegistrationEnded& ended, Effects& effects);

 private:
  // The bounds of the backoff between attempts.
  static constexpr Duration kBackoffMin = Duration::Millis(500);
  static constexpr Duration kBackoffMax = Duration::Seconds(5);

  [[nodiscard]] Failure GiveUp(const Facts& facts) const;

  bool must_write_;
  Deadline deadline_;
  Instant retry_at_;
  Duration pause_ = kBackoffMin;  // the backoff after the next failure
  std::optional<std::string> error_;
};

}  // namespace metasrv::lifecycle
