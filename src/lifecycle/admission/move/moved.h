#pragma once

#include "lifecycle/admission/move/fork_election.h"
#include "lifecycle/step/deadline.h"
#include "lifecycle/step/effects.h"
#include "lifecycle/step/next.h"

namespace metasrv::lifecycle {

// The directory is at another address than its log says, so its votes and acknowledgements do not count
// (docs/decisions/0035). Either a quorum without this node exchanges the old directory id for the new one, or a quorum
// of moved voters forks.
// It waits with kSeekingQuorum, kExchange, kNoQuorum, kPledgeHolderSilent and kDivergedFromFork, or with an obstacle.
class Moved {
 public:
  static constexpr StateName kName = StateName::kMoved;

  explicit Moved(const Facts& facts)
      : from_(facts.RecordedAddress()), since_(facts.now), deadline_(facts), election_(facts.now) {}

  [[nodiscard]] Next Step(const Facts& facts, Effects& effects);
  [[nodiscard]] Next OnJoinEnded(const Facts& facts, const JoinEnded& ended) const;
  // Gives the directory its former id back. This needs `confirm-move`, because only the operator can know that the
  // process with that id is gone.
  [[nodiscard]] static Next TakeFormerId(const Facts& facts, Output& out);

  [[nodiscard]] const Endpoint& from() const { return from_; }
  [[nodiscard]] bool accepts_messages() const { return accepts_messages_; }
  [[nodiscard]] bool collects_pledges() const { return election_.is_candidate(); }

 private:
  // Returns whether the former address leads to this process, so that the old process cannot be there.
  [[nodiscard]] bool IsAtFormerAddress(const Facts& facts) const;
  void WatchMembers(const Facts& facts);
  [[nodiscard]] bool IsNeededByPair(const Facts& facts) const;
  [[nodiscard]] Wait::Reason PursueFork(const Facts& facts, Effects& effects);

  Endpoint from_;                  // the former address
  bool has_leader_ = false;        // a reachable member has a leader
  Instant since_;                  // when `has_leader_` last changed
  bool accepts_messages_ = false;  // the node accepts its cluster's Raft messages
  Deadline deadline_;
  ForkElection election_;
};

// The node has created a fork, whose first entry is not durable yet.
struct Forking {
  static constexpr StateName kName = StateName::kForking;

  [[nodiscard]] static Next Step(const Facts& facts, Effects& effects);
};

}  // namespace metasrv::lifecycle
