#include "lifecycle/membership/joiner.h"

namespace metasrv::lifecycle {

Next Joiner::Step(const Facts& facts, Effects& effects) {
  return std::visit([&](auto& state) { return state.Step(facts, effects); }, state_);
}

Next Joiner::OnJoinEnded(const Facts& facts, const Endpoint& asked, const JoinEnded& ended, Output& out) {
  if (auto* serving = std::get_if<Serving>(&state_)) return serving->OnJoinEnded(facts, ended);
  auto* joining = std::get_if<Joining>(&state_);
  return joining != nullptr ? joining->OnJoinEnded(asked, ended, out) : Wait();
}

// The node may have left Registering since the request, because the leader has refused its directory.
Next Joiner::OnRegistrationEnded(const Facts& facts, Registration call, const RegistrationEnded& ended,
                                 Effects& effects) {
  auto* registering = std::get_if<Registering>(&state_);
  return registering != nullptr ? registering->OnEnded(facts, call, ended, effects) : Wait();
}

// A node that is still joining ignores the report, because its directory is not expected to count yet.
Next Joiner::OnDisplaced(const Displaced& displaced) const {
  if (name() == StateName::kJoining) return Wait();
  return Failure{ExitReason::kCopy, displaced.address};
}

Next Joiner::OnForkConfirmed(const Facts& facts, const Endpoint& peer, Effects& effects) const {
  // An imported directory is discarded and refilled from the fork, as it would be from any survivor.
  if (facts.IsUnrecordedImport()) return Failure{ExitReason::kDiscard, peer};
  FollowFork(facts, peer, DrawDirectoryId(effects.random), effects.out);
  // Joining forgets its rejections, because the fork refused this directory while it belonged to the parent cluster.
  if (name() == StateName::kJoining) return ToJoining();
  return Wait();
}

StateName Joiner::name() const {
  return std::visit([]<class Current>(const Current&) { return Current::kName; }, state_);
}

bool Joiner::IsSteady(const Facts& facts, const JoinClient& joins) const {
  if (const auto* joining = std::get_if<Joining>(&state_)) return joining->was_removed();
  const auto* serving = std::get_if<Serving>(&state_);
  return serving != nullptr && (serving->was_removed() || (HasLeader(facts.raft) && !joins.IsNeeded(facts)));
}

}  // namespace metasrv::lifecycle
