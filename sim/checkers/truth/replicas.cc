#include "sim/checkers/truth/replicas.h"

#include <ranges>
#include <utility>
#include <variant>

#include "consensus/core.h"
#include "sim/checkers/invariants/state_machine_safety.h"

namespace metasrv::sim {

Replicas::Replicas(History::TokenOf token_of, Verdict& verdict)
    : verdict_(verdict), history_(entries_, std::move(token_of), verdict) {}

Replica& Replicas::At(NodeId machine) {
  const auto [at, is_new] = replicas_.try_emplace(machine);
  if (is_new) at->second.machine = at->second.id = machine;
  return at->second;
}

const Replica* Replicas::Find(NodeId machine) const {
  const auto found = replicas_.find(machine);
  return found == replicas_.end() ? nullptr : &found->second;
}

const Log* Replicas::LeaderLog(NodeId machine, Term term) const {
  const Replica* replica = Find(machine);
  if (replica == nullptr || replica->raft == nullptr) return nullptr;
  const RaftCore& core = replica->core();
  return core.hard_state().term == term && std::holds_alternative<Leader>(core.role()) ? &core.log() : nullptr;
}

std::vector<Membership> Replicas::Memberships() const {
  if (committed_.end() == LogIndex(0)) return memberships_.Possible(std::nullopt);
  return memberships_.Possible(committed_.IdAt(committed_.end().Prev()));
}

// --- Processes

void Replicas::OnRunning(NodeId machine, const Raft& raft, const io::Clock& clock, const Storage& storage) {
  Replica& replica = At(machine);
  replica.raft = &raft;
  replica.clock = &clock;
  replica.storage = &storage;
  replica.open_calls = 0;
  replica.membership = raft.membership();
  replica.membership_id = raft.membership_id();
  Touch(replica);
  observers_.Notify(&ReplicaObserver::OnRunning, replica);
}

void Replicas::OnDied(NodeId machine, const io::LogContents& log) {
  Replica& replica = At(machine);
  replica.raft = nullptr;
  replica.disk.Recover(log);
  RetractLostFork(replica);
  observers_.Notify(&ReplicaObserver::OnDied, replica);
}

void Replicas::OnTrace(NodeId machine, const TraceEvent& event) {
  Replica& replica = At(machine);
  Touch(replica);
  switch (event.kind) {
    case TraceKind::kQuarantined: replica.quarantined_in = replica.incarnation; break;
    case TraceKind::kResynced: replica.quarantined_in.reset(); break;
    case TraceKind::kForcedSingleVoter: memberships_.OnForced({Term(event.a), replica.id}); break;
    case TraceKind::kLeaseRead: leaders_.OnLeaseRead(machine, replica.core().hard_state().term); break;
    default: break;
  }
  observers_.Notify(&ReplicaObserver::OnTrace, replica, event);
}

// --- Logs and states

void Replicas::OnLogDurable(NodeId machine) {
  At(machine).disk.Complete();
  Touch(At(machine));
}

void Replicas::OnLogFailed(NodeId machine) {
  Touch(At(machine));
  observers_.Notify(&ReplicaObserver::OnLogFailed, At(machine));
}

void Replicas::OnState(NodeId machine, LogId last, std::uint64_t row_sum, bool is_installed) {
  Replica& replica = At(machine);
  Touch(replica);
  replica.applied_end = last.index.Next();
  // A copy replays its log ahead of a slow leader, but shows that to no client before it has a leader itself.
  const bool may_serve = machine == replica.id || (replica.raft != nullptr && replica.raft->status().leader);
  if (may_serve) applied_end_ = std::max(applied_end_, replica.applied_end);
  if (is_installed) {
    replica.disk.InstallState(last);
    replica.is_corrupt = replica.has_corrupt_view = false;
    observers_.Notify(&ReplicaObserver::OnInstalled, replica);
  }
  if (!replica.is_corrupt) return CheckState(machine, last, row_sum, history_, verdict_);
  replica.corrupt_spans.back().second = std::max(replica.corrupt_spans.back().second, replica.applied_end);
  history_.AdvanceTo(last);
  // An entry that was executed before its commit may overwrite the corrupt row without having read it.
  if (verdict_.failed() || replica.quarantined_in || last.index < history_.begin()) return;
  replica.is_corrupt = history_.At(last.index).row_sum != row_sum;
  replica.has_corrupt_view = !replica.is_corrupt;
}

void Replicas::OnApplied(NodeId machine, const sm::Applied& applied) {
  if (!IsCorrupt(machine)) CheckApplied(machine, applied, history_, verdict_);
}

void Replicas::OnRecordCorrupted(NodeId machine) {
  Replica& replica = At(machine);
  replica.is_corrupt = true;
  replica.corrupt_spans.emplace_back(replica.applied_end, replica.applied_end);
  replica.quarantined_in.reset();
}

bool Replicas::IsCorrupt(NodeId machine) const {
  const Replica* replica = Find(machine);
  return replica != nullptr && replica->is_corrupt;
}

bool Replicas::WasCorrupt(std::optional<NodeId> id, LogIndex first, LogIndex last) const {
  const auto overlaps = [&](const auto& span) { return span.first <= last && first <= span.second; };
  return std::ranges::any_of(replicas_ | std::views::values, [&](const Replica& replica) {
    return id.value_or(replica.id) == replica.id && std::ranges::any_of(replica.corrupt_spans, overlaps);
  });
}

bool Replicas::HasCorruptReply(LogIndex entry) const { return WasCorrupt(history_.At(entry).id.leader, entry, entry); }

bool Replicas::MayTrustRead(NodeId machine) {
  const Replica& replica = At(machine);
  if (replica.is_corrupt && replica.quarantined_in == replica.incarnation)
    verdict_.Broken(kQuarantinedServesNothing, Name(machine) + " serves its state");
  return !replica.is_corrupt;
}

// --- Traffic

void Replicas::OnPacketSent(const io::Packet& packet) {
  if (packet.kind != io::PacketKind::kReply) return;
  Replica& sender = At(packet.from);
  --sender.open_calls;
  observers_.Notify(&ReplicaObserver::OnReplySent, sender, packet.bytes);
}

void Replicas::OnMessageSent(const io::Packet& packet, const pb::PeerMessage& message) {
  if (message.has_append_request()) leaders_.OnActsAsLeader(packet.from, Term(message.append_request().term()));
  observers_.Notify(&ReplicaObserver::OnMessageSent, At(packet.from), packet.to, message);
}

// Each packet touches a leader. A response can tell it that a member has a new directory id, and no write or trace
// event would show that change.
void Replicas::OnPacketArrived(const io::Packet& packet) {
  Replica& receiver = At(packet.to);
  if (packet.kind == io::PacketKind::kRequest) ++receiver.open_calls;
  const Replica* sender = Find(packet.from);
  if (!receiver.leads || sender == nullptr) return;
  Touch(receiver);
  observers_.Notify(&ReplicaObserver::OnLeaderReached, receiver, *sender);
}

void Replicas::OnDisconnect(NodeId machine, NodeId peer) {
  observers_.Notify(&ReplicaObserver::OnDisconnect, At(machine), peer);
}

// --- Steps

void Replicas::Touch(const Replica& replica) {
  if (std::ranges::find(touched_, replica.machine) == touched_.end()) touched_.push_back(replica.machine);
}

void Replicas::AfterEvent() {
  observers_.Notify(&ReplicaObserver::AfterEvent);
  for (const NodeId machine : touched_) {
    if (Replica& replica = At(machine); replica.raft != nullptr && !verdict_.failed()) Step(replica);
  }
  touched_.clear();
}

void Replicas::Step(Replica& replica) {
  const NodeView view = replica.View();
  const MembershipHistory& known = replica.core().membership();
  std::optional<Membership> replaced;
  if (std::exchange(replica.membership_id, known.current_id()) != known.current_id())
    replaced = std::exchange(replica.membership, known.current());
  const auto leads = view.role == RoleName::kLeader ? std::optional(view.hard_state.term) : std::nullopt;
  const bool has_new_role = std::exchange(replica.leads, leads) != leads;
  if (leads && has_new_role) leaders_.OnActsAsLeader(replica.machine, *leads);
  if (leads) memberships_.OnLeader(view);
  observers_.Notify(&ReplicaObserver::OnStep, ReplicaStep{replica, view, replaced ? *replaced : replica.membership,
                                                          replaced.has_value(), has_new_role});
  if (std::exchange(replica.commit_end, view.commit_end) != view.commit_end && !verdict_.failed()) RecordCommit(view);
}

void Replicas::RecordCommit(const NodeView& view) {
  const bool extends_history = view.commit_end > committed_.end();
  if (extends_history) {
    for (LogIndex i = std::max(committed_.end(), view.log->begin()); i < view.commit_end; i = i.Next())
      memberships_.OnCommitted(*view.log->IdAt(i));
    committed_.Extend(view.commit_end, view.log->IdAt(view.commit_end.Prev())->term, *view.log);
  }
  observers_.Notify(&ReplicaObserver::OnCommitted, view, extends_history);
}

}  // namespace metasrv::sim
