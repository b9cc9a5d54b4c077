#pragma once

#include <deque>
#include <string>

#include "node/integrity/scrubber.h"
#include "node/integrity/state_audit.h"
#include "node/peers/peers.h"
#include "node/requests/reads.h"
#include "node/watch/watchers.h"

namespace metasrv::node {

// Detects and repairs a corrupt state (docs/decisions/0022). When the audit or the scrubber finds one, the node is
// quarantined: it serves no read or watch, does not lead and applies nothing, but keeps its log and its votes, and asks
// the leader for a snapshot until one has replaced the state. The quarantine survives restarts: its mark is a row of
// the corrupt state itself, and goes with it.
class Integrity {
 public:
  Integrity(Context& context, RaftDriver& driver, Peers& peers, Reads& reads, Watchers& watchers);

  // Requires: the driver has started.
  void Start();
  void Stop();

  void OnBatchApplied();
  void OnReport(NodeId from, const pb::CheckpointReport& report);
  // A snapshot has replaced the state.
  void OnInstalled();
  // Begins a pass of the scrubber, unless one is under way.
  void Scrub() { scrubber_.RunNow(); }

  [[nodiscard]] bool quarantined() const { return quarantined_; }
  [[nodiscard]] std::uint64_t quarantine_count() const { return quarantine_count_; }
  void FillStatus(NodeStatus& status) const;

 private:
  void OnWrongState(const std::string& reason);
  void Quarantine(const std::string& reason, bool after_restart);
  void AskForSnapshot();
  void Bar(bool barred);

  Context& context_;
  RaftDriver& driver_;
  Peers& peers_;
  Reads& reads_;
  Watchers& watchers_;
  StateAudit audit_;
  Scrubber scrubber_;
  Timer ask_again_{context_.env.loop};
  bool quarantined_;
  std::uint64_t quarantine_count_ = 0;
  std::deque<Instant> quarantined_at_;  // the last few times
};

}  // namespace metasrv::node
