#pragma once

#include <utility>
#include <variant>

#include "lifecycle/membership/joining.h"
#include "lifecycle/membership/registering.h"
#include "lifecycle/membership/serving.h"

namespace metasrv::lifecycle {

// Makes an admitted directory a member of its cluster, and keeps it one. If the directory turns out to have moved, or
// to be a stale import, the Joiner returns it to Admission.
class Joiner {
 public:
  using State = std::variant<Joining, Registering, Serving>;

  explicit Joiner(State state) : state_(std::move(state)) {}

  [[nodiscard]] Next Step(const Facts& facts, Effects& effects);
  [[nodiscard]] Next OnJoinEnded(const Facts& facts, const Endpoint& asked, const JoinEnded& ended, Output& out);
  [[nodiscard]] Next OnRegistrationEnded(const Facts& facts, Registration call, const RegistrationEnded& ended,
                                         Effects& effects);
  [[nodiscard]] Next OnDisplaced(const Displaced& displaced) const;
  // The operator has confirmed that the node is to follow the fork at `peer`.
  [[nodiscard]] Next OnForkConfirmed(const Facts& facts, const Endpoint& peer, Effects& effects) const;

  [[nodiscard]] StateName name() const;
  // Returns whether the node has nothing to find out: it serves in its role and has a leader, or it was removed.
  [[nodiscard]] bool IsSteady(const Facts& facts, const JoinClient& joins) const;

 private:
  State state_;
};

}  // namespace metasrv::lifecycle
