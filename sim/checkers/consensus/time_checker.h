#pragma once

#include "sim/checkers/consensus/consensus_checkers.h"
#include "sim/checkers/invariants/log_time.h"
#include "sim/checkers/invariants/ttl_duration.h"

namespace metasrv::sim {

// Compares log time with the machines' clocks: it must advance, and end no time to live early.
class TimeChecker final : public ConsensusChecker {
 public:
  using ConsensusChecker::ConsensusChecker;

  [[nodiscard]] TtlDuration& ttls() { return ttls_; }
  // `machine` has served, as the leader, a client's write that became the entry `index`. The times are by its clock.
  void OnWritten(NodeId machine, Instant began, Instant ended, LogIndex index);

  void OnRunning(const Replica& replica) override;
  void AfterEvent() override;
  void OnStep(const ReplicaStep& step) override;

 private:
  TtlDuration ttls_{verdict_};
  LogTime log_time_{verdict_};
  LogIndex committed_end_;  // As of the last event.
};

}  // namespace metasrv::sim
