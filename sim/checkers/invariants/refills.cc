#include "sim/checkers/invariants/refills.h"

#include "sim/checkers/invariants/node_view.h"

namespace metasrv::sim {

void Refills::Look(const RaftCore& leader, Instant now, Verdict& verdict) {
  const auto& tracker = std::get<Leader>(leader.role()).tracker;
  std::optional<NodeId> waiting;
  bool is_sending = false;
  for (const auto& [id, progress] : tracker.peers()) {
    if (progress.mode() != Progress::Mode::kSnapshot) continue;
    waiting = id;
    is_sending |= id == receiver_;
    const bool answers = now - progress.last_heard() <= leader.options().heartbeat_interval;
    if (answers && !tracker.IsGone(id)) answered_at_[id] = now;
  }
  idle_since_ = waiting && !is_sending ? std::optional(idle_since_.value_or(now)) : std::nullopt;
  // The next transfer starts in a task of its own, which a heartbeat may precede.
  if (now < idle_since_.value_or(now) + leader.options().heartbeat_interval) return;
  verdict.Broken(kSnapshotQueueMoves, Name(leader.options().id) + " sends none, and " + Name(*waiting) + " waits");
}

void Refills::OnTrace(const RaftCore& leader, const TraceEvent& event, Instant now, Verdict& verdict) {
  const NodeId peer(event.a);
  if (event.kind == TraceKind::kSnapshotSendStarted) {
    receiver_ = peer;
    idle_since_.reset();
  } else if (event.kind == TraceKind::kSnapshotSendEnded) {
    receiver_.reset();
    answered_at_.erase(peer);
  } else if (event.kind == TraceKind::kChangeEnded) {
    const auto answered = answered_at_.extract(peer);
    const bool is_given_up = static_cast<MembershipResult>(event.b) == MembershipResult::kNotCaughtUp;
    if (!is_given_up || answered.empty() || now - answered.mapped() >= leader.options().promote_timeout / 2) return;
    verdict.Broken(kSnapshotIsProgress, Name(leader.options().id) + " gives up " + Name(peer));
  }
}

}  // namespace metasrv::sim
