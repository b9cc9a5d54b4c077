#pragma once

#include <deque>
#include <string>

#include "node/integrity/scrubber.h"
#include "node/integrity/state_audit.h"
#include "node/peers/peers.h"
#include "node/requests/reads.h"
#include "node/watch/watchers.h"

namespace metasrv::node {

// Detects and repairs a corrupt state (docs/decisions/0022). When the audit or the scrubber finds corruption, the node
// is quarantined: it serves no reads or watches, does not lead, and applies nothing. It keeps its log and its vote, and
// requests a snapshot from the leader until one has replaced the state. The quarantine survives restarts, because its
// marker is a row of the corrupt state, and disappears with that state.
class Integrity {
 public:
  Integrity(Context& context, RaftDriver& driver, Peers& peers, Reads& reads, Watchers& watchers);

  // Requires: the driver has started.
  void Start();
  void Stop();

  void OnBatchApplied();
  void OnReport(NodeId from, const pb::CheckpointReport& report);
  // Called when a snapshot has replaced the state. Ends the quarantine.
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
  void BlockReadsAndWatches(bool barred);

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
  std::deque<Instant> quarantined_at_;  // the start times of the latest quarantines
};

}  // namespace metasrv::node
