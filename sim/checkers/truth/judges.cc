#include "sim/checkers/truth/judges.h"

#include <algorithm>
#include <array>
#include <ranges>

#include "common/check.h"
#include "consensus/core.h"
#include "io/sim/sim_clock.h"
#include "node/options.h"
#include "sim/checkers/backups/export_check.h"
#include "sim/checkers/invariants/committed_immutable.h"
#include "sim/checkers/invariants/durable_end.h"
#include "sim/checkers/invariants/election_dry_run.h"
#include "sim/checkers/invariants/leader_completeness.h"
#include "sim/checkers/invariants/leader_steps.h"
#include "sim/checkers/invariants/retirement.h"
#include "sim/checkers/invariants/state_machine_safety.h"
#include "sim/checkers/lag_check.h"
#include "sim/checkers/process/trace_probes.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

RoleName RoleOf(const RaftCore& core) {
  if (std::holds_alternative<Leader>(core.role())) return RoleName::kLeader;
  if (!std::holds_alternative<Follower>(core.role())) return RoleName::kCandidate;
  return core.membership().current().IsVoter(core.options().id) ? RoleName::kFollower : RoleName::kLearner;
}

// The first term of a fork has no election, and its membership no joint step.
bool HasForked(const NodeView& leader) {
  const auto& fork = leader.membership->identity.fork;
  return fork && fork->entry.leader_id() == LeaderId{leader.hard_state.term, leader.id};
}

}  // namespace

Judges::Judges(const io::World& world, History::TokenOf token_of, Verdict& verdict, Probes& probes)
    : world_(world),
      verdict_(verdict),
      probes_(probes),
      commit_rule_(verdict, [this](NodeId node, Incarnation recorded) { return DiskOf(node, recorded); }),
      history_(log_matching_, std::move(token_of), verdict) {}

void Judges::OnOpened(NodeId id, std::uint32_t incarnation, const io::LogContents& log,
                      const std::optional<StateSeen>& state) {
  Watched& node = At(id);
  node.incarnation = incarnation;
  node.disk.Recover(log);
  RetractLostFork(node);
  NameDisk(node, log.incarnation == node.inherited ? Incarnation() : log.incarnation.value_or(Incarnation()));
  node.applied_end = state ? state->last.index.Next() : LogIndex(0);
  node.leads.reset();
  node.believed_end = LogIndex(0);
  monotonic_.OnRecovered(id, log.hard_state);
  read_time_.OnVoterLost();
  if (!state) node.rotten = false;
  if (!state) return;
  node.disk.InstallState(state->last);
  if (node.rotten) {
    // A crash takes the rot away if the row had not reached the disk; the rows were just counted, so this can be told.
    history_.AdvanceTo(state->last);
    node.rotten = verdict_.failed() || state->last.index < history_.begin() ||
                  history_.At(state->last.index).row_sum != state->row_sum;
    if (state->is_marked) node.quarantined_in = incarnation;
    return;
  }
  CheckState(id, state->last, state->row_sum, history_, verdict_);
}

void Judges::OnOpenedOutline(NodeId id, std::uint32_t incarnation, const io::LogContents& log,
                             const std::optional<StateSeen>& outline, const sm::Reader& /*lost*/) {
  At(id).rotten = true;
  OnOpened(id, incarnation, log, outline);
  OnRotted(id);
}

void Judges::OnRunning(NodeId id, const Raft& raft, const io::Clock& clock, const Storage& device) {
  if (ttl_duration_.lags()) probes_.Hit(Limit::kRestartWhileLagging);
  Watched& node = At(id);
  node.raft = &raft;
  node.clock = &clock;
  node.device = &device;
  node.membership_written = true;
  node.must_stop = false;
  node.open_calls = 0;
  node.disk_levels = {};
  node.membership = raft.membership();
  node.membership_id = raft.membership_id();
  Hear(node);
}

void Judges::OnFailed(NodeId id) { At(id).raft = nullptr; }

void Judges::OnDied(NodeId id, const io::LogContents& log) {
  Watched& node = At(id);
  node.raft = nullptr;
  node.disk.Recover(log);
  RetractLostFork(node);
  promises_.OnCrashed(id);
  read_rounds_.OnEnded(id);
}

void Judges::Hear(Watched& node) {
  if (std::exchange(node.heard_of, true)) return;
  heard_.push_back(node.machine);
}

void Judges::OnLogIssued(NodeId id, const io::LogBatch& batch) {
  Watched& node = At(id);
  Hear(node);
  if (node.raft != nullptr) node.disk_levels.OnIssued(node.clock->Now());
  if (batch.incarnation) NameDisk(node, *batch.incarnation);
  if (batch.hard_state) monotonic_.OnHardState(id, *batch.hard_state);
  const bool cuts = batch.truncate_from || batch.reset_to;
  node.membership_written |= cuts;
  if (const auto last = batch.purge_to ? batch.purge_to : batch.reset_to) {
    disk_truth_.OnPurge(id, *last, node.device->DurableState());
  }
  const LogOutline before = cuts ? node.disk.issued() : LogOutline();
  node.disk.Issue(batch);
  const LogOutline& after = node.disk.issued();
  for (const Entry& entry : batch.append) {
    const auto previous = entry.id.index == LogIndex(0) ? std::nullopt : after.LeaderAt(entry.id.index.Prev());
    log_matching_.OnStored(id, previous, entry);
    membership_rule_.OnStored(entry);
    node.membership_written |= entry.kind == EntryKind::kMembership;
    if (BeginsFork(entry)) OnForkStored(node, entry.id);
  }
  if (!cuts) return;
  CheckTruncation(id, before, after, committed_, verdict_);
  promises_.OnWrite(id, after);
}

void Judges::OnLogDurable(NodeId id) {
  Watched& node = At(id);
  node.disk.Complete();
  if (node.raft != nullptr) node.disk_levels.OnDurable(node.clock->Now());
  Hear(node);
}

void Judges::OnLogFailed(NodeId id) {
  At(id).must_stop = true;
  Hear(At(id));
}

void Judges::OnState(NodeId id, LogId last, std::uint64_t row_sum, bool installed) {
  Watched& node = At(id);
  Hear(node);
  node.applied_end = last.index.Next();
  // A copy replays its log ahead of a slow leader, but shows that to no client before it has a leader itself.
  const bool may_serve = node.machine == node.id || (node.raft != nullptr && node.raft->status().leader);
  if (may_serve) applied_end_ = std::max(applied_end_, node.applied_end);
  if (installed) node.disk.InstallState(last);
  if (installed) node.rotten = false;
  node.membership_written |= installed;
  if (node.rotten) {
    node.rotten_spans.back().second = std::max(node.rotten_spans.back().second, node.applied_end);
    return history_.AdvanceTo(last);
  }
  CheckState(id, last, row_sum, history_, verdict_);
}

void Judges::OnApplied(NodeId id, const sm::Applied& applied) {
  if (!Rotten(id)) CheckApplied(id, applied, history_, verdict_);
}

void Judges::OnWritten(NodeId id, Instant begun, Instant ended, LogIndex index) {
  if (index < history_.begin() || index >= history_.end() || At(id).leads != history_.At(index).id.term) return;
  probes_.Hit(Probe::k_log_time_checked);
  log_time_.OnWritten(id, begun, ended, history_.At(index).log_time);
}

void Judges::OnRotted(NodeId id) {
  Watched& node = At(id);
  node.rotten = true;
  node.rotten_spans.emplace_back(node.applied_end, node.applied_end);
  node.quarantined_in.reset();
}

bool Judges::Rotten(NodeId id) const {
  const auto found = nodes_.find(id);
  return found != nodes_.end() && found->second.rotten;
}

bool Judges::WasRotten(std::optional<NodeId> id, LogIndex first, LogIndex last) const {
  const auto overlaps = [&](const auto& span) { return span.first <= last && first <= span.second; };
  return std::ranges::any_of(nodes_ | std::views::values, [&](const Watched& node) {
    return id.value_or(node.id) == node.id && std::ranges::any_of(node.rotten_spans, overlaps);
  });
}

bool Judges::HasRottenReply(LogIndex entry) const { return WasRotten(history_.At(entry).id.leader, entry, entry); }

bool Judges::MayTrustRead(NodeId id) {
  const Watched& node = At(id);
  if (node.rotten && node.quarantined_in == node.incarnation) {
    verdict_.Broken(kQuarantinedServesNothing, Name(id) + " serves its state");
  }
  return !node.rotten;
}

void Judges::OnView(NodeId id, const node::ReadResult& view) {
  if (!view.lag) return;
  probes_.Hit(Probe::k_read_passed_entries);
  history_.AdvanceTo(view.lag->last);
  if (!verdict_.failed()) CheckLag(id, view.applied_end, *view.lag, history_, verdict_);
}

void Judges::OnReadServed(NodeId id, std::uint64_t asked) {
  const Watched& node = nodes_.at(id);
  const bool is_settled = node.raft != nullptr && node.leads && node.settled_since < asked;
  if (!is_settled || node.membership_id != node.raft->membership_id()) return;
  read_rounds_.OnServed(id, node.id, asked, node.membership);
}

void Judges::OnQuarantined(NodeId id, bool after_restart) {
  Watched& node = At(id);
  probes_.Hit(Probe::k_quarantined);
  if (after_restart) probes_.Hit(Probe::k_quarantine_survived_restart);
  if (node.leads) probes_.Hit(Probe::k_quarantined_leader);
  node.quarantined_in = node.incarnation;
  if (!node.rotten) verdict_.Broken(kNoFalseQuarantine, Name(id));
}

void Judges::OnResynced(NodeId id) {
  probes_.Hit(Probe::k_resynced);
  At(id).quarantined_in.reset();
}

void Judges::OnTrace(NodeId id, const TraceEvent& event) {
  const auto found = nodes_.find(id);
  if (found != nodes_.end()) Hear(found->second);
  CountTraceEvent(event, probes_);
  if (found != nodes_.end() && found->second.raft != nullptr) OnLeaderTrace(found->second, event);
  switch (event.kind) {
    case TraceKind::kDiskHealth:
      found->second.disk_levels.OnLevel(id, static_cast<DiskLevel>(event.a), found->second.clock->Now(),
                                        found->second.raft->core().options().election_timeout_min, verdict_);
      break;
    case TraceKind::kVoteGranted:
      loyalty_.OnVote(id, Term(event.a), world_.now(), found->second.raft->core().options().election_timeout_min);
      break;
    case TraceKind::kLeaderRemoved:
      CheckRetirement(ViewOf(found->second), found->second.raft->core().membership().current_id(), verdict_);
      break;
    case TraceKind::kSnapshotReceiveResumed: OnReceiveResumed(id, NodeId(event.a)); break;
    case TraceKind::kQuarantined: OnQuarantined(id, event.b != 0); break;
    case TraceKind::kResynced: OnResynced(id); break;
    case TraceKind::kSnapshotDamaged: OnSnapshotCorrupt(id, NodeId(event.a), event.b); break;
    case TraceKind::kForcedSingleVoter:
      membership_rule_.OnForced({Term(event.a), found->second.id});
      read_time_.OnVoterLost();
      break;
    case TraceKind::kLeaseRead: OnLeaseRead(found->second); break;
    default: break;
  }
}

void Judges::OnLeaderTrace(Watched& node, const TraceEvent& event) {
  const RaftCore& core = node.raft->core();
  if (event.kind == TraceKind::kRoleChanged) node.windows = {};
  if (!std::holds_alternative<Leader>(core.role())) return;
  if (event.kind == TraceKind::kHandOver) {
    node.chooses_successor = static_cast<node::HandOverReason>(event.a) != node::HandOverReason::kOperator;
  } else if (event.kind == TraceKind::kTransferStarted && node.chooses_successor) {
    CheckSuccessor(core, NodeId(event.b), node.clock->Now(), verdict_);
  }
}

void Judges::OnLeaseRead(const Watched& node) {
  const RaftCore& core = node.raft->core();
  probes_.Hit(Probe::k_lease_read);
  read_time_.OnLeaseRead();
  if (core.LeaseIsForfeit()) {
    verdict_.Broken(kLeasesEndFirst,
                    Name(node.id) + " serves a read under its lease after it let another node campaign");
  }
  election_safety_.OnLeaseRead(node.machine, core.hard_state().term);
  read_rounds_.OnLeaseRead(node.machine, node.id, world_.now(), core.membership().current());
}

void Judges::OnReceiveResumed(NodeId id, NodeId from) {
  Watched& node = At(id);
  if (node.staged_in != 0 && node.staged_in != node.incarnation) probes_.Hit(Probe::k_snapshot_resumed_after_restart);
  if (!node.staged_from || node.staged_from == from) return;
  probes_.Hit(Probe::k_snapshot_resumed_from_other);
  node.earlier_senders.push_back(*node.staged_from);
}

// A resumed transfer keeps the values of its earlier senders, and only the final state hash covers them.
void Judges::OnSnapshotCorrupt(NodeId id, NodeId from, std::uint64_t chunks) {
  std::vector<NodeId> senders = std::exchange(At(id).earlier_senders, {});
  senders.push_back(from);
  const auto is_corrupt_sender = [&](const Watched& node) {
    return !node.rotten_spans.empty() && std::ranges::find(senders, node.id) != senders.end();
  };
  if (std::ranges::any_of(nodes_ | std::views::values, is_corrupt_sender))
    return probes_.Hit(Probe::k_snapshot_doubted);
  verdict_.Broken(kSnapshotsArriveWhole, Name(id) + " got " + std::to_string(chunks) + " pieces from " + Name(from) +
                                             " that are not what was announced");
}

bool Judges::AnyFollowerIsSlow(NodeId elected) const {
  return std::any_of(nodes_.begin(), nodes_.end(), [&](const auto& item) {
    const Raft* raft = item.second.raft;
    return item.first != elected && raft != nullptr && raft->core().disk() == DiskLevel::kSlow;
  });
}

void Judges::OnExport(NodeId id, const node::ExportSource& source) {
  // A directory that has just followed a fork may be the first to show it the shared entries.
  if (const auto last = sm::ReadLastApplied(*source.state)) history_.AdvanceTo(*last);
  // Until it stores an entry of the fork, its log may end with uncommitted ones of the cluster that it has left.
  const LogOutline& log = At(id).disk.issued();
  const auto leader = log.end() == LogIndex(0) ? std::nullopt : log.LeaderAt(log.end().Prev());
  const Judges* writer = this;
  while (leader && writer->parent_ != nullptr && writer->log_matching_.Find(*leader, log.end().Prev()) == nullptr) {
    writer = writer->parent_;
  }
  CheckExport(Name(id), source, history_, writer->log_matching_, verdict_);
}

void Judges::ReadClocks() {
  const Duration elapsed = world_.now() - Instant();
  const std::int64_t wall_ms = std::int64_t{io::SimClock::kWallEpochMillis} + elapsed.millis();
  bool has_changed = std::exchange(clocks_read_at_, committed_.end()) != committed_.end();
  for (const Watched& node : nodes_ | std::views::values) {
    if (node.raft == nullptr) continue;
    const std::int64_t wall_error_ms = static_cast<std::int64_t>(node.clock->WallNow().value()) - wall_ms;
    has_changed |= ttl_duration_.OnClock(node.machine, node.id, wall_error_ms, node.clock->Now() - world_.now());
  }
  ttl_duration_.OnTime(world_.now(), wall_ms);
  if (!has_changed) return;
  for (const Membership& membership : Memberships()) ttl_duration_.OnVoters(membership.Voters());
}

void Judges::AfterEvent() {
  ReadClocks();
  for (std::size_t i = 0; i < heard_.size(); ++i) {
    Watched& node = nodes_[heard_[i]];
    node.heard_of = false;
    if (node.raft != nullptr && !verdict_.failed()) Judge(node);
  }
  heard_.clear();
}

NodeView Judges::ViewOf(const Watched& node) const {
  const RaftCore& core = node.raft->core();
  NodeView view;
  view.id = node.id;
  view.machine = node.machine;
  view.incarnation = node.incarnation;
  view.role = RoleOf(core);
  view.hard_state = core.hard_state();
  view.commit_end = core.commit_end();
  view.applied_end = node.applied_end;
  view.log = &core.log();
  view.membership = &core.membership().current();
  return view;
}

void Judges::Judge(Watched& node) {
  const NodeView view = ViewOf(node);
  monotonic_.OnView(view);
  JudgeDisk(node, view);
  const MembershipHistory& known = node.raft->core().membership();
  const bool changed = std::exchange(node.membership_id, known.current_id()) != known.current_id();
  const auto replaced = changed ? std::optional(std::exchange(node.membership, known.current())) : std::nullopt;
  const Membership& before = replaced ? *replaced : node.membership;
  if (changed) {
    node.settled_since = Moment();
    if (view.membership->IsJoint()) probes_.Hit(Probe::k_membership_joint);
  }
  const std::optional<Term> led = node.leads;
  node.leads = view.role == RoleName::kLeader ? std::optional(view.hard_state.term) : std::nullopt;
  if (node.leads != led) node.settled_since = Moment();
  if (node.leads && node.leads != led) JudgeElection(node, view);
  if (led && node.leads != led) probes_.Hit(Probe::k_leader_stepped_down);
  if (node.leads) membership_rule_.OnLeader(view);
  if (node.leads) CheckRetirement(view, known.current_id(), verdict_);
  const bool skips_steps =
      node.leads != led && (HasForked(view) || membership_rule_.IsForced({view.hard_state.term, view.id}));
  if (node.leads && changed && !skips_steps) {
    CheckMembershipChange(view, before, verdict_);
    removal_quorum_.OnChanged(view, before, node.clock->Now(), node.raft->core().options().election_timeout_max * 2);
  }
  if (changed || node.leads != led) {
    node.rehearsed.reset();
    making_way_.Forget(node.machine);
  }
  JudgeFollower(node);
  JudgeBeliefs(node, view);
  if (view.commit_end != node.believed_end) JudgeCommit(node, view, before);
  node.believed_end = view.commit_end;
}

void Judges::JudgeElection(const Watched& node, const NodeView& view) {
  probes_.Hit(Probe::k_elections);
  read_time_.OnElection();
  log_time_.OnElected(node.machine);
  election_safety_.OnActsAsLeader(node.machine, view.hard_state.term);
  removal_quorum_.OnElected(node.machine);
  CheckLeaderCompleteness(view, committed_, verdict_);
  if (AnyFollowerIsSlow(node.machine)) probes_.Hit(Probe::k_slow_node_waited);
  if (!HasForked(view)) recorded_disks_.OnElected(view);
}

// A copy takes time, so a follower is rehearsed once in each situation.
void Judges::JudgeFollower(Watched& node) {
  const RaftCore& core = node.raft->core();
  if (!std::holds_alternative<Follower>(core.role())) return;
  const Condition situation = {node.incarnation, core.installing(), core.quarantined(), core.disk(), core.space()};
  if (std::exchange(node.rehearsed, situation) == situation) return;
  CheckElectionDryRun(core, DryRunElection(core, node.clock->Now()), verdict_);
}

void Judges::JudgeDisk(Watched& node, const NodeView& view) {
  if (node.must_stop) return verdict_.Broken(kErrorsStop, Name(node.id) + " goes on");
  disk_truth_.OnSpace(view, node.raft->core().space() == SpaceLevel::kCritical, node.device->state().staged_rows());
  CheckDurableEnd(view, node.raft->core().durable_end(), node.device->DurableLog(), verdict_);
  disk_truth_.OnView(view, node.device->IssuedLog());
  if (std::exchange(node.membership_written, false) || node.membership_id != node.raft->membership_id()) {
    disk_truth_.OnMemberships(view, node.raft->core().membership(), node.device->IssuedLog(),
                              node.device->IssuedState(), history_.import_point());
  }
}

void Judges::JudgeBeliefs(const Watched& node, const NodeView& view) {
  const auto* leader = std::get_if<Leader>(&node.raft->core().role());
  if (leader == nullptr) return match_truth_.Forget(node.machine);
  match_truth_.KeepOnly(node.machine, leader->tracker.peers());
  for (const auto& [id, progress] : leader->tracker.peers()) {
    if (leader->tracker.IsGone(id)) {
      match_truth_.Forget(node.machine, id);
      continue;
    }
    const DiskLedger* disk = DiskOf(id, progress.incarnation());
    if (disk != nullptr) match_truth_.OnBelief(view, id, progress.match_end(), *disk, progress.incarnation());
  }
}

void Judges::JudgeCommit(const Watched& node, const NodeView& view, const Membership& before) {
  if (view.commit_end > committed_.end()) {
    const auto last = view.log->IdAt(view.commit_end.Prev());
    const bool led = last && election_safety_.LeaderOf(last->term) == node.machine;
    const std::array memberships = {before, *view.membership};
    commit_rule_.OnRaised(view, led, memberships);
    if (verdict_.failed()) return;
    const LogIndex known = std::max(committed_.end(), view.log->begin());
    for (LogIndex i = known; i < view.commit_end; i = i.Next()) membership_rule_.OnCommitted(*view.log->IdAt(i));
    committed_.Extend(view.commit_end, last->term, *view.log);
    // A deposed leader may commit after its successor was elected.
    for (const Watched& other : nodes_ | std::views::values) {
      if (other.raft != nullptr && RoleOf(other.raft->core()) == RoleName::kLeader)
        CheckLeaderCompleteness(ViewOf(other), committed_, verdict_);
    }
  }
  commit_rule_.OnBelieved(view, committed_.LeaderAt(view.commit_end.Prev()));
}

}  // namespace metasrv::sim
