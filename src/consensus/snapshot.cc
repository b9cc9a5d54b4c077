// Snapshots, as far as consensus is concerned: when one is needed, and what installing one does to log, commit point
// and membership (thesis §5; K9).
#include <algorithm>

#include "common/check.h"
#include "consensus/core.h"

namespace metasrv {

void RaftCore::Handle(const SnapshotSent& sent) {
  auto* leader = std::get_if<Leader>(&role_);
  Progress* progress = leader ? leader->tracker.Find(sent.to) : nullptr;
  if (progress == nullptr || !progress->takes_snapshot()) return;
  const bool counts = sent.delivered && sent.last && AdmitProgress(sent.to, sent.incarnation, nullptr);
  if (!progress->takes_snapshot()) return;  // another disk than the one it was sent to
  progress->EndSnapshot(counts ? sent.last->index.Next() : LogIndex(0), leader->round);
  AdvanceCommit();
  AdvanceChanges();
}

void RaftCore::Handle(const SnapshotReceived& received) {
  if (received.term < hard_state_.term || commit_.is_installing()) return;
  if (received.term > hard_state_.term) BecomeFollower(received.term, received.from);
  if (std::holds_alternative<Leader>(role_) || !AdmitLeader(received.from)) return;
  FollowLeader(received.from);
  if (disk_.IsRefusedImport()) return;
  // What is committed here already is never replaced by something older; a wrong state by nothing that was applied
  // earlier, and the log brings the rest.
  const LogIndex needed = commit_.is_quarantined() ? commit_.emitted_end() : LogIndex(commit_.end().value() + 1);
  if (!received.meta.last || received.meta.last->index.Next() < needed) return;
  const LogId& last = *received.meta.last;
  if (const auto own = log_.IdAt(last.index); own && own != last && last.index < commit_.end()) {
    step_.out.contradicted = own;
    return;
  }
  commit_.BeginInstall(received.meta);
  step_.out.install_snapshot = received.meta;
}

void RaftCore::Handle(const SnapshotInstalled& installed) {
  commit_.EndInstall(installed.meta);
  const LogId last = *installed.meta.last;
  // Entries behind a matching one may have been acknowledged and must stay; anything else was never committed.
  const bool keeps_suffix = log_.IdAt(last.index) == last;
  if (!keeps_suffix) {
    log_.Reset(last);
    membership_.TruncateFrom(LogIndex(0));
    step_.Write().reset_to = last;
  } else if (last.index >= log_.begin()) {
    log_.PurgeTo(last);
    step_.Write().purge_to = last;
  }
  membership_.Rebase(last.index, installed.meta.membership_id, installed.meta.membership);
  // A refusal may be older than this membership. The next append repeats it if it still holds.
  static_cast<void>(disk_.NoteRecorded(Incarnation()));
  SetCommitEnd(std::max(commit_.end(), last.index.Next()));
  commit_.Emitted(last.index.Next());
  if (keeps_suffix) durability_.CoverTo(last.index.Next());
  ResetElectionTimer();
  Trace(TraceKind::kSnapshotInstalled, last.index.value());
}

// The log is right, so this node goes on to store, acknowledge and vote. It must not lead: leaders pin and send states.
void RaftCore::Handle(const Quarantine&) {
  if (commit_.is_installing()) return;
  commit_.Quarantine();
  if (!std::holds_alternative<Follower>(role_)) BecomeFollower(hard_state_.term, std::nullopt);
  CHECK(!MayCampaign());
}

void RaftCore::Handle(const SnapshotWanted& wanted) {
  auto* leader = std::get_if<Leader>(&role_);
  Progress* progress = leader ? leader->tracker.Find(wanted.from) : nullptr;
  if (progress != nullptr) StartSnapshot(wanted.from, *progress);
}

// A removed member gets no snapshot: its farewell ends after a timeout, and nothing would cancel the transfer then.
void RaftCore::StartSnapshot(NodeId to, Progress& progress) {
  if (progress.takes_snapshot() || std::get<Leader>(role_).tracker.IsGone(to)) return;
  progress.StartSnapshot();
  step_.out.send_snapshots.push_back({to, hard_state_.term});
}

}  // namespace metasrv
