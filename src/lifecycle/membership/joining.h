#pragma once

#include <optional>

#include "lifecycle/step/deadline.h"
#include "lifecycle/step/effects.h"
#include "lifecycle/step/next.h"

namespace metasrv::lifecycle {

// The node asks to join, because its log does not list it in the role that it wants.
// It waits with kJoin, kNoLeader, kRemoved, kLeftBehind and kDivergedFromFork, or with an obstacle.
class Joining {
 public:
  static constexpr StateName kName = StateName::kJoining;

  Joining(const Facts& facts, const ToJoining& how) : was_removed_(how.was_removed), deadline_(facts) {}

  [[nodiscard]] Next Step(const Facts& facts, Effects& effects);
  [[nodiscard]] Next OnJoinEnded(const Endpoint& asked, const JoinEnded& ended, Output& out);

  [[nodiscard]] bool was_removed() const { return was_removed_; }

 private:
  void RejectOtherNames(const Facts& facts);
  void RejectUnboundLeaders(const Facts& facts);
  [[nodiscard]] bool IsExhausted(const Facts& facts, const JoinClient& joins) const;

  bool was_removed_;
  Deadline deadline_;
  std::optional<Instant> exhausted_since_;  // since when no address has been worth another attempt
  Rejections rejections_;
};

}  // namespace metasrv::lifecycle
