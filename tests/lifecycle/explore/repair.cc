// Models the repair of a corrupt state: the process asks the leader for a snapshot and installs it.
#include <utility>

#include "tests/lifecycle/explore/process.h"

#include "consensus/core.h"

namespace metasrv::test {

// Starts without the state, from its summary in the OUTLINE file. That summary holds the node table as of the stored
// commit index.
void Process::RunOnOutline(Io io) {
  for (std::size_t i = 0; i < io.volume.commit_end.value(); ++i) Apply(io.volume.log[i]);
  StepRaft(Quarantine{}, io);
}

void Process::AskForState(Io io) const {
  const std::optional<NodeId> leader = raft_.leader();
  if (leader && addresses_.contains(*leader)) Send(addresses_.at(*leader), SnapshotWanted{setup_.node}, io);
}

// The transfer is reported as failed at once, because a follower that misses the packet asks again.
void Process::SendState(NodeId to, Io io) {
  const auto applied = static_cast<std::ptrdiff_t>(raft_.emitted_end().value());
  StateCopy copy{cluster(), {setup_.node, raft_.term(), {}}, {io.volume.log.begin(), io.volume.log.begin() + applied}};
  SnapshotMeta& meta = copy.received.meta;
  for (const Entry& entry : copy.log) {
    meta.last = entry.id;
    if (entry.kind == EntryKind::kMembership) meta = {entry.id, entry.id, *entry.membership};
  }
  if (meta.last && addresses_.contains(to)) Send(addresses_.at(to), std::move(copy), io);
  StepRaft(SnapshotSent{.to = to, .delivered = false, .last = std::nullopt}, io);
}

// The model stores no state machine, and rebuilds the state from the whole log at each start. So the snapshot's entries
// replace the volume's log, unless that log already contains the last of them.
void Process::Install(StateCopy copy, Io io) {
  if (!raft_.quarantined() || lifecycle_.IgnoresRaftMessages(raft_) || copy.cluster != cluster()) return;
  StepRaft(copy.received, io);
  if (!raft_.core().installing()) return;
  const LogId last = *copy.received.meta.last;
  if (raft_.log().IdAt(last.index) != last) io.volume.log = std::move(copy.log);
  io.volume.has_fetched_state = true;
  ++io.volume.write_count;
  StepRaft(SnapshotInstalled{copy.received.meta}, io);
  Send(setup_.address, lifecycle::StateInstalled{}, io);
}

}  // namespace metasrv::test
