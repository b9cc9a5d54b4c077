#include "consensus/core.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "common/check.h"
#include "consensus/invariants.h"

namespace metasrv {
namespace {

// Marks a message that must wait for whatever this step writes; replaced by the real number in Finish().
constexpr PersistSeq kThisStep{UINT64_MAX};
// The memory of a pending write beside its entries: its batch, its completion, and the answer that waits for it.
constexpr std::size_t kPendingWriteBytes = 1024;

Instant VoteRepeatOf(const Role& role) {
  const auto* candidate = std::get_if<Candidate>(&role);
  return candidate != nullptr ? candidate->repeat_at.value_or(Instant::Never()) : Instant::Never();
}

}  // namespace

RaftCore::RaftCore(const RaftOptions& options, Recovered recovered, Instant now, Prng prng)
    : options_(options),
      prng_(prng),
      hard_state_(recovered.hard_state),
      log_(std::move(recovered.log)),
      durability_(log_.end()),
      membership_(recovered.state.membership_id, std::move(recovered.state.membership)),
      role_(Follower{}),
      disk_(recovered.incarnation),
      commit_(EndOf(recovered.state.last)),
      imported_end_(recovered.imported_end),
      election_(now) {
  step_.now = now;
  CHECK(options_.Validate());
  CHECK_LE(commit_.end(), log_.end());
  CHECK_LE(log_.begin(), commit_.end());
  if (auto term = log_.last_term()) CHECK_LE(*term, hard_state_.term);
  for (const Entry& entry : recovered.memberships) {
    CHECK(log_.IdAt(entry.id.index) == entry.id);
    CHECK_GE(entry.id.index, commit_.end());
    membership_.Append(entry);
  }
  SetCommitEnd(recovered.committed_end);
  if (recovered.is_quarantined) commit_.Quarantine();
  if (MayOweLoyalty()) election_.StickAfterRestartUntil(now + options_.LongestLeasePeriod());
  ResetElectionTimer();
  if (recovered.is_converted) BeginTakeover();
  // A single voter has nobody to wait for.
  if (MayCampaign() && IsOnlyVoter()) election_.CampaignAt(now);
}

Output RaftCore::Step(Instant now, Input input) {
  CHECK_GE(now, step_.now);
  step_.now = now;
  std::visit([this](auto& event) { Handle(std::move(event)); }, input);
  return Finish();
}

void RaftCore::Handle(const Tick&) {
  ExpireForwardedReads();
  if (std::holds_alternative<Leader>(role_)) {
    LeaderTick();
  } else if (step_.now >= election_.campaign_at()) {
    if (MayCampaign()) {
      // Its own vote is owed like every other; only the single voter owes it to nobody.
      CHECK(!LeaderIsFresh() || !MayOweLoyalty());
      StartPreVote();
    } else {
      ResetElectionTimer();
    }
  } else if (step_.now >= VoteRepeatOf(role_)) {
    RequestVotes(true);
  }
}

void RaftCore::Handle(const Campaign&) {
  if (!std::holds_alternative<Leader>(role_) && MayCampaign()) StartPreVote();
}

void RaftCore::Handle(const Abstain& abstain) {
  election_.SetAbstains(abstain.abstains);
  CampaignForTakeover();
  if (MayCampaign() && IsOnlyVoter()) election_.CampaignAt(step_.now);
}

void RaftCore::Handle(Received received) {
  if (!ObserveTerm(received.from, received.message)) return;
  if (std::holds_alternative<AppendRequest>(received.message) && !AdmitLeader(received.from)) return;
  if (!AdmitAnswer(received)) return;
  const auto dispatch = [&]<class Body>(Body& message) {
    if constexpr (std::is_same_v<Body, ReadIndexRequest>) {
      OnReadIndexRequest(received.from, {message.id, received.read_time});
    } else {
      OnMessage(received.from, message);
    }
  };
  std::visit(dispatch, received.message);
  if (std::holds_alternative<VoteRequest>(received.message)) StampCandidate(received.incarnation);
}

// A term has one leader (thesis §3.4), unless disks were rolled back, or an empty node has heard another cluster. The
// node follows neither, and leaves the term, so that an election decides.
bool RaftCore::AdmitLeader(NodeId from) {
  if (!hard_state_.leader_established || hard_state_.voted_for == from) return true;
  Trace(TraceKind::kSecondLeader, hard_state_.term.value(), from.value());
  BecomeFollower(Term(hard_state_.term.value() + 1), std::nullopt);
  return false;
}

// The term rule (thesis §3.3). False: the message is not to be handled any further.
bool RaftCore::ObserveTerm(NodeId from, const Message& message) {
  const Term term = TermOf(message);
  if (const auto* request = std::get_if<VoteRequest>(&message)) {
    // While a leader is fresh, a campaign of somebody who does not hear it must not disturb it (thesis §4.2.3).
    if (request->pre_vote || term <= hard_state_.term) return true;
    if (LeaderIsFresh() && !request->transfer) return false;
    NoteSuccessor(from);
    BecomeFollower(term, std::nullopt);
    return true;
  }
  if (const auto* response = std::get_if<VoteResponse>(&message); response && response->pre_vote) {
    if (response->granted) return true;  // carries the term that was asked for, which nobody has entered yet
    // An old refusal must not part a node from the leader that it has found since.
    if (!std::holds_alternative<PreCandidate>(role_)) return false;
  }
  if (term > hard_state_.term) {
    NoteSuccessor(from);
    BecomeFollower(term, std::nullopt);
  }
  if (term < hard_state_.term && std::holds_alternative<AppendRequest>(message)) {
    // Tells a deposed leader, or one whose term this node has left behind, that its time is over.
    SendDurable(from, AppendResponse{.term = hard_state_.term,
                                     .success = false,
                                     .end = LogIndex(0),
                                     .hint_term = std::nullopt,
                                     .refused = std::get<AppendRequest>(message).prev,
                                     .round = 0});
  }
  return term == hard_state_.term;
}

void RaftCore::Handle(Propose propose) {
  const bool leads = std::holds_alternative<Leader>(role_);
  const std::optional<NodeId> successor =
      IsTransferring() ? std::optional(std::get<Leader>(role_).transfer->to) : std::nullopt;
  for (Proposal& proposal : propose.proposals) {
    if (!leads || successor) {
      step_.out.proposed.push_back({proposal.id, std::nullopt, successor});
      continue;
    }
    if (IsOverLimit(proposal)) {
      Trace(TraceKind::kProposalRefused, proposal.id.value());
      step_.out.proposed.push_back({proposal.id, std::nullopt, std::nullopt, true});
      continue;
    }
    LogId id{hard_state_.term, options_.id, log_.end()};
    const Entry& entry = AppendToLog(Entry::Normal(id, std::move(proposal.payload)));
    std::get<Leader>(role_).uncommitted.Add(id.index, entry.ByteSize());
    step_.out.proposed.push_back({proposal.id, id, std::nullopt});
  }
}

// Requires: this node leads.
bool RaftCore::IsOverLimit(const Proposal& proposal) const {
  if (proposal.exempt) return false;
  const auto& leader = std::get<Leader>(role_);
  return !leader.uncommitted.HasRoom(proposal.payload.size(), options_.uncommitted_bytes_max) ||
         commit_.end().value() - commit_.emitted_end().value() > options_.unapplied_entries_max;
}

void RaftCore::Handle(const Persisted& persisted) {
  durability_.Complete(persisted.seq);
  CountOwnVote();
  if (!std::holds_alternative<Leader>(role_)) return;
  AdvanceCommit();
  AdvanceChanges();
}

void RaftCore::Handle(const StateBusy& state) { commit_.SetBusy(state.is_busy); }

void RaftCore::Handle(const StateApplied& state) {
  CHECK_LE(state.end, commit_.emitted_end());
  if (auto* leader = std::get_if<Leader>(&role_)) leader->applied_end = std::max(leader->applied_end, state.end);
}

void RaftCore::Handle(const Compact& compact) {
  // A leader change or an installed snapshot may have overtaken the request.
  const LogIndex begin = std::min({compact.begin, commit_.emitted_end(), durability_.durable_end()});
  if (begin <= log_.begin()) return;
  const LogId last = *log_.IdAt(begin.Prev());
  log_.PurgeTo(last);
  step_.Write().purge_to = last;
  Trace(TraceKind::kLogPurged, begin.value());
}

bool RaftCore::MayCampaign() const { return CanLead() && MayBeElected() && !election_.abstains(); }

// A voter; or one of the configuration before, while the one that leaves this node out is not known to be committed: it
// may be the only node whose log is long enough, and then only it can bring that configuration to an end (thesis
// §4.2.2). Its own vote does not count for the configuration that it is no part of.
bool RaftCore::MayBeElected() const {
  const auto votes_in = [this](const Membership& membership) {
    return membership.IsVoter(options_.id) && Counts(membership.identity.Recorded(options_.id), disk_.name());
  };
  if (membership_.current().IsVoter(options_.id)) return votes_in(membership_.current());
  return membership_.AnyInEffectFrom(commit_.end(), votes_in);
}

bool RaftCore::IsOnlyVoter() const { return membership_.current().Voters() == NodeSet{options_.id}; }

void RaftCore::ResetElectionTimer(std::int64_t factor) {
  const auto low = static_cast<std::uint64_t>(options_.election_timeout_min.micros());
  const auto high = static_cast<std::uint64_t>(options_.election_timeout_max.micros());
  // The promise of a start may outlast the election timeout.
  const Instant from = std::max(step_.now, election_.sticky_until() - options_.election_timeout_min);
  Instant at = from + Duration::Micros(static_cast<std::int64_t>(prng_.Between(low, high - 1))) * factor;
  // A node with a slow disk lets every healthy one try first.
  if (disk_.health() != DiskLevel::kOk) at = at + (options_.election_timeout_max - options_.election_timeout_min);
  election_.CampaignAt(at);
}

// Answers what only the present role could answer.
void RaftCore::LeaveRole() {
  FailForwardedReads();
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  for (const ReadQueue::Item& item : leader->reads.Drain()) AnswerRead(item, std::nullopt);
  DropChanges();
  election_.EndedLeading(step_.now);
  if (leader->transfer) EndTransfer(TransferResult::kDeposed);
  for (const NewDisk& disk : leader->new_disks) {
    step_.out.membership_done.push_back(
        {.id = disk.id, .result = MembershipResult::kLostLeadership, .unreachable = {}});
  }
  for (const auto& [id, progress] : leader->tracker.peers()) {
    if (progress.takes_snapshot()) step_.out.cancel_snapshots.push_back(id);
  }
}

void RaftCore::BecomeFollower(Term term, std::optional<NodeId> leader) {
  CHECK_GE(term, hard_state_.term);
  const bool was_follower = std::holds_alternative<Follower>(role_);
  LeaveRole();
  if (term > hard_state_.term) {
    SetHardState({.term = term, .voted_for = std::nullopt, .leader_established = false});
    Trace(TraceKind::kTermChanged, term.value());
  }
  role_ = Follower{leader};
  if (!was_follower) {
    Trace(TraceKind::kRoleChanged, term.value(), static_cast<std::uint64_t>(RoleName::kFollower));
    ResetElectionTimer();
  }
}

void RaftCore::SetHardState(HardState state) {
  CHECK_GE(state.term, hard_state_.term);
  if (state.term > hard_state_.term) election_.OnNewTerm();
  if (state.voted_for) election_.EndTakeover();
  hard_state_ = state;
  step_.Write().hard_state = state;
}

Entry& RaftCore::AppendToLog(Entry entry) {
  CHECK_EQ(entry.id.index, log_.end());
  CHECK(!IsTransferring());
  log_.Append(entry);
  Entry& appended = step_.Write().append.emplace_back(std::move(entry));
  if (appended.kind == EntryKind::kMembership) {
    membership_.Append(appended);
    OnMembershipAppended();
  }
  return appended;
}

void RaftCore::SendNow(NodeId to, Message message) {
  step_.out.messages.push_back({to, PersistSeq(0), std::move(message)});
}

void RaftCore::SendDurable(NodeId to, Message message) {
  step_.out.messages.push_back({to, kThisStep, std::move(message)});
}

void RaftCore::Trace(TraceKind kind, std::uint64_t a, std::uint64_t b) {
  step_.out.trace.push_back({.kind = kind, .a = a, .b = b, .text = {}});
}

bool RaftCore::HardStateIsDurable() const { return !step_.write.hard_state && durability_.HardStateIsDurable(); }

Output RaftCore::Finish() {
  if (std::holds_alternative<Leader>(role_)) {
    ReplicateAll();
    StepDownWhenRemoved();
  }
  if (std::exchange(step_.has_write, false)) {
    Persist write = std::exchange(step_.write, Persist());
    const std::optional<LogIndex> cut = write.reset_to ? write.reset_to->index.Next() : write.truncate_from;
    write.seq = durability_.Issue(cut, log_.end(), write.hard_state.has_value());
    if (write.reset_to) durability_.CoverTo(write.reset_to->index.Next());
    step_.out.persist = std::move(write);
  }
  const PersistSeq barrier = durability_.Barrier();
  for (Outgoing& outgoing : step_.out.messages) {
    if (outgoing.after == kThisStep) outgoing.after = barrier;
  }
  EmitCommitted();
  log_.Evict(durability_.durable_end(), options_.log_cache);
  StampMessages();
  CheckState(*this);
  return std::exchange(step_.out, Output{});
}

// Durable entries are evicted at the end of each step, so only the others can exceed the cache.
bool RaftCore::IsLogBacklogged() const {
  const LogCacheLimits& limits = options_.log_cache;
  return !log_.IsWithin(limits) || durability_.pending_count() * kPendingWriteBytes > limits.bytes_max;
}

// A committed entry is durable on a quorum, so this node applies it whether or not its own disk has it (thesis
// §10.2.1).
void RaftCore::EmitCommitted() {
  if (!commit_.CanEmitNow()) return;
  const LogIndex end = commit_.end();
  if (commit_.emitted_end() < end && commit_.emitted_end() < log_.cached_begin()) return LoadToApply(end);
  for (LogIndex i = commit_.emitted_end(); i < end; i = i.Next()) step_.out.committed.push_back(log_.At(i));
  commit_.Emitted(end);
}

Instant RaftCore::next_deadline() const {
  Instant deadline = std::min(election_.campaign_at(), VoteRepeatOf(role_));
  if (const auto* leader = std::get_if<Leader>(&role_)) {
    deadline = std::min(leader->heartbeat_at, leader->quorum_check_at);
    if (leader->transfer) deadline = std::min(deadline, leader->transfer->deadline);
  }
  return std::min(deadline, forwarded_reads_.next_deadline());
}

}  // namespace metasrv
