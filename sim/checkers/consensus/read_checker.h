#pragma once

#include <cstdint>
#include <map>

#include "sim/checkers/consensus/consensus_checkers.h"
#include "sim/checkers/invariants/read_rounds.h"
#include "sim/checkers/invariants/read_time.h"

namespace metasrv::sim {

// Checks that a leader confirms each read by a round or a lease, and that the time of reads does not go backwards.
class ReadChecker final : public ConsensusChecker {
 public:
  using ConsensusChecker::ConsensusChecker;

  // What the checker knew when a read arrived.
  struct Arrival {
    std::uint64_t moment = 0;
    ReadTime::Floor floor;
  };
  [[nodiscard]] Arrival Arrive() const { return {rounds_.now(), time_.floor()}; }
  // `machine` has served a read at the log time `time`.
  void OnServed(NodeId machine, WallMillis time, const Arrival& arrival) {
    time_.OnServed(machine, time, arrival.floor);
  }
  // `machine` has served a read as the leader, without a lease. A round that began after `arrival` must confirm it.
  void OnServedByLeader(NodeId machine, const Arrival& arrival);

  void OnOpened(const Replica& /*replica*/) override { time_.OnVoterLost(); }
  void OnDied(const Replica& replica) override { rounds_.OnEnded(replica.machine); }
  void OnTrace(const Replica& replica, const TraceEvent& event) override;
  void OnMessageSent(const Replica& sender, NodeId to, const pb::PeerMessage& message) override;
  void OnStep(const ReplicaStep& step) override;

 private:
  ReadRounds rounds_{verdict_};
  ReadTime time_{verdict_};
  std::map<NodeId, std::uint64_t> settled_since_;  // By machine, the moment of its last new role or membership.
};

}  // namespace metasrv::sim
