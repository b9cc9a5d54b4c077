#pragma once

#include <cstdint>
#include <map>

#include "common/time.h"
#include "consensus/membership.h"
#include "peer.pb.h"
#include "sim/checkers/invariants/route.h"
#include "sim/checkers/verdict.h"

namespace metasrv::sim {

inline constexpr Property kReadsWaitForTheirRound = {
    "reads wait for their round",
    "A leader serves a read only when a majority of the disks that count has answered a message that left after the "
    "read came; under a lease, less than an election timeout before.",
    "Ongaro's thesis, §6.4"};

// Follows the rounds of messages with which leaders confirm that they lead. So a read that relies on an older round
// fails in any run, not only in the one of a thousand in which another leader was elected meanwhile.
class ReadRounds {
 public:
  explicit ReadRounds(Verdict& verdict) : verdict_(verdict) {}

  // `time` is by the world's clock, as all times are.
  void OnSend(Route route, const pb::PeerMessage& message, Instant time);

  // The present, as the number of messages that have left so far.
  [[nodiscard]] std::uint64_t now() const { return now_; }
  // The moment at which the machine `leader` began its last round before `time`; 0 when there is none.
  [[nodiscard]] std::uint64_t MomentBefore(NodeId leader, Instant time);
  // `leader`, on `machine`, has served a read that came at `asked` or later. Requires: it has led `membership` since
  // then.
  void OnServed(NodeId machine, NodeId leader, std::uint64_t asked, const Membership& membership);

 private:
  struct Round {
    std::uint64_t moment = 0;
    Instant time;
  };
  struct Leadership {
    Term term;
    std::map<std::uint64_t, Round> begun;                             // rounds, and when their first message left
    std::map<NodeId, std::map<Incarnation, std::uint64_t>> answered;  // the newest round, by the member and its disk
  };

  Verdict& verdict_;
  std::map<NodeId, Leadership> leaders_;
  std::uint64_t now_ = 0;
};

}  // namespace metasrv::sim
