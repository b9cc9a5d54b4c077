#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "common/ids.h"
#include "common/time.h"
#include "peer.pb.h"
#include "sim/checkers/invariants/route.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kLoyalty = {
    "voters are loyal",
    "A node that has answered a leader votes for no successor within an election timeout, not even after a restart, "
    "unless the leader hands over, or closes its connection and uses no lease.",
    "Ongaro's thesis, §4.2.3; docs/decisions/0015"};

// Judges the promise that leases rest on, whether or not a read relies on it. All moments are by the world's clock,
// and voters are named by their machines.
class Loyalty {
 public:
  explicit Loyalty(Verdict& verdict) : verdict_(verdict) {}

  // `message` leaves its sender.
  void OnSend(Route route, const pb::PeerMessage& message, Instant now);
  // `voter` grants its vote of `term`. `span`: how long an answer binds it.
  void OnVote(NodeId voter, Term term, Instant now, Duration span);
  // `voter` learns that `peer` has closed the connection. Requires: leaders use no leases.
  void OnDisconnect(NodeId voter, NodeId peer, Instant now) { voters_[voter].disconnects[peer] = now; }
  // `voter` has another disk, which has promised nothing.
  void Forget(NodeId voter) { voters_.erase(voter); }

 private:
  struct Round {
    Term term;
    std::uint64_t number = 0;
    Instant sent;
    NodeId leader;
  };
  struct Voter {
    Round asked;  // the newest round that a leader has sent to it
    std::optional<Round> answered;
    std::map<NodeId, Instant> disconnects;  // the last one, by peer
  };

  void OnClaim(NodeId candidate, Term term);

  Verdict& verdict_;
  std::map<NodeId, Voter> voters_;
  std::set<std::pair<Term, NodeId>> successors_;  // who was told to campaign, and for which term
  Term handed_over_;                              // the newest term that began with a transfer
};

}  // namespace metasrv::sim
