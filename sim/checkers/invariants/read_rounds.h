#pragma once

#include <cstdint>
#include <map>

#include "common/time.h"
#include "consensus/membership.h"
#include "peer.pb.h"
#include "sim/base/verdict.h"
#include "sim/checkers/invariants/route.h"

namespace metasrv::sim {

inline constexpr Property kReadsWaitForTheirRound = {
    "reads wait for their round",
    "A leader serves a read only when a majority of the disks that count has answered a message that left after the "
    "read came; under a lease, one whose promise has not expired.",
    "Ongaro's thesis, §6.4"};

// Checks ReadIndex by tracking the heartbeat rounds with which leaders confirm their leadership. A read that relies on
// too old a round thus fails in every run, and not only in the rare run in which another leader was elected meanwhile.
class ReadRounds {
 public:
  explicit ReadRounds(Verdict& verdict) : verdict_(verdict) {}

  // Observes every Raft message as it is sent. All times are by the simulated world's clock.
  void OnSend(Route route, const pb::PeerMessage& message, Instant time);
  // Forgets the rounds of a process that has ended, because the next one may lead in the same term.
  void OnEnded(NodeId machine) { leaders_.erase(machine); }

  // Returns the current moment on a logical clock, which counts the messages sent so far.
  [[nodiscard]] std::uint64_t now() const { return now_; }
  // Checks a read that `leader`, on `machine`, has served and that arrived at the moment `asked` or later. A quorum
  // must have answered a round that began after `asked`. Requires: the leader has led `membership` since then.
  void OnServed(NodeId machine, NodeId leader, std::uint64_t asked, const Membership& membership);
  // Checks a read that `leader` has served under its lease at `time`. The promises of a quorum must last until then.
  void OnLeaseRead(NodeId machine, NodeId leader, Instant time, const Membership& membership);

 private:
  struct Round {
    std::uint64_t moment = 0;
    Instant time;
  };
  struct Answers {
    std::uint64_t newest_moment = 0;  // When the newest answered round began.
    Instant promised_until;           // A later answer with a shorter promise does not revoke an earlier one.
  };
  struct Leadership {
    Term term;
    std::map<std::uint64_t, Round> begun;                       // When the first message of each round was sent.
    std::map<NodeId, std::map<Incarnation, Answers>> answered;  // By node id and directory id.
  };

  // Reports a failure unless a quorum has given answers for which `confirms(answers)` holds.
  void RequireQuorum(NodeId machine, NodeId leader, const Membership& membership, const auto& confirms);

  Verdict& verdict_;
  std::map<NodeId, Leadership> leaders_;
  std::uint64_t now_ = 0;
};

}  // namespace metasrv::sim
