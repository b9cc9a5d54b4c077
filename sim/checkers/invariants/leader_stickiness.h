#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "common/ids.h"
#include "common/time.h"
#include "peer.pb.h"
#include "sim/base/verdict.h"
#include "sim/checkers/invariants/route.h"

namespace metasrv::sim {

inline constexpr Property kLeaderStickiness = {
    "voters are loyal",
    "A node that has answered a leader votes for no successor within an election timeout, not even after a restart, "
    "unless the leader hands over, or closes its connection and its lease has ended.",
    "Ongaro's thesis, §4.2.3; docs/decisions/0015"};

// Checks leader stickiness: a voter that has answered a leader grants no vote for an election timeout. Leases depend on
// this promise, and it is checked whether or not a read relies on it. Times are by the simulated world's clock, and
// voters are identified by their machines.
class LeaderStickiness {
 public:
  explicit LeaderStickiness(Verdict& verdict) : verdict_(verdict) {}

  // Observes every Raft message as it is sent.
  void OnSend(Route route, const pb::PeerMessage& message, Instant now);
  // Checks the vote that `voter` grants in `term`. An answer to a leader forbids votes for the voter's election
  // `timeout`, counted from when the leader sent its request. A disconnect shortens that to the promise for a lease.
  void OnVote(NodeId voter, Term term, Instant now, Duration timeout);
  // `voter` learns that `peer` has closed the connection.
  void OnDisconnect(NodeId voter, NodeId peer, Instant now) { voters_[voter].disconnects[peer] = now; }
  // Forgets the promises of `voter`, whose disk was replaced or rolled back.
  void Forget(NodeId voter) { voters_.erase(voter); }

 private:
  // One round of a leader's heartbeats or appends.
  struct Round {
    Term term;
    std::uint64_t number = 0;
    Instant sent;
    NodeId leader;
    bool has_lease = false;
  };
  struct Voter {
    Round newest_sent;                      // The newest round that any leader has sent to this voter.
    std::optional<Round> answered;          // The newest round that this voter has answered.
    Duration promise;                       // What that answer has promised to a lease.
    std::map<NodeId, Instant> disconnects;  // When each peer last closed its connection.
  };

  void OnTransferVoteRequest(NodeId candidate, Term term);

  Verdict& verdict_;
  std::map<NodeId, Voter> voters_;
  std::set<std::pair<Term, NodeId>> successors_;  // The nodes that got a TimeoutNow, with the term to campaign for.
  Term last_transfer_term_;                       // The newest term for which a leadership transfer began an election.
};

}  // namespace metasrv::sim
