// Log replication and the commit rule: thesis §3.5, §3.6.2, §10.2.1; divergence search by term hints on both sides.
#include <algorithm>
#include <utility>

#include "common/check.h"
#include "consensus/core.h"

namespace metasrv {

// --- follower side

void RaftCore::FollowLeader(NodeId leader) {
  CHECK(!std::holds_alternative<Leader>(role_));
  auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || follower->leader != leader) {
    BecomeFollower(hard_state_.term, leader);
    Trace(TraceKind::kLeaderKnown, hard_state_.term.value(), leader.value());
  }
  if (!hard_state_.leader_established) {
    SetHardState({.term = hard_state_.term, .voted_for = leader, .leader_established = true});
  }
  CHECK(hard_state_.voted_for == leader);
  election_.StickToLeaderUntil(step_.now + options_.election_timeout_min);
  ResetElectionTimer();
}

void RaftCore::OnMessage(NodeId from, AppendRequest& request) {
  step_.out.contradicted = FindContradicted(request);
  if (step_.out.contradicted) return;
  FollowLeader(from);
  // The lease of an earlier leader ended before this one was elected.
  election_.SetLeasedUntil(step_.now + options_.LeasePeriod(request.lease));
  AppendResponse response{.term = hard_state_.term,
                          .success = true,
                          .end = LogIndex(0),
                          .hint_term = std::nullopt,
                          .refused = std::nullopt,
                          .round = request.round};
  if (commit_.is_installing() || disk_.IsRefusedImport()) {
    SendDurable(from, response);  // alive, but the log is about to be replaced
    return;
  }
  if (auto refusal = RefuseAppend(request)) return AnswerAppend(from, request, *refusal);
  if (disk_.space() == SpaceLevel::kCritical) response.no_space = DropUnknown(request);
  response.end = LogIndex(EndOf(request.prev).value() + request.entries.size());
  StoreEntries(request);
  // Entries beyond response.end are not known to be the leader's.
  SetCommitEnd(std::min(request.commit_end, response.end));
  AnswerAppend(from, request, response);
}

// An acknowledgement waits for the disk, but the leader's flow control must not: a follower that gets no more entries
// can serve no read and no watch. So two answers leave at once, and report what this node holds in memory:
//
// - The answer to a heartbeat. It acknowledges the entries that are durable already.
// - While the disk is slow, a receipt for any append. It acknowledges no entry and confirms no round, so it may leave
//   even before the term is durable, as it must on a leader that has handed over because its disk hangs.
void RaftCore::AnswerAppend(NodeId leader, const AppendRequest& request, AppendResponse response) {
  const bool is_heartbeat = response.success && request.entries.empty();
  if (is_heartbeat && HardStateIsDurable()) {
    if (response.end > durability_.durable_end()) {
      response.received_end = response.end;
      response.end = durability_.durable_end();
    }
    return SendNow(leader, response);
  }
  if (disk_.health() != DiskLevel::kOk) {
    AppendResponse receipt = response;
    receipt.round = 0;
    if (response.success) {
      receipt.received_end = response.end;
      receipt.end = LogIndex(0);
    }
    SendNow(leader, receipt);
    // Every read causes a heartbeat, so held answers would pile up. The next heartbeat repeats the question.
    if (is_heartbeat) return;
  }
  SendDurable(leader, response);
}

// Every leader has all committed entries, unless a majority has lost them or an operator has given them up. Of purged
// entries only a bound on their term is known. The node's HistoryCheck finds more, but needs the leader's help.
std::optional<LogId> RaftCore::FindContradicted(const AppendRequest& request) const {
  const auto contradicted_by = [this](const LogId& id) -> std::optional<LogId> {
    if (id.index >= commit_.end()) return std::nullopt;
    const bool is_purged = id.index < log_.begin();
    const std::optional<LogId> own = is_purged ? log_.purged() : log_.IdAt(id.index);
    return own && (is_purged ? id.term > own->term : id != *own) ? own : std::nullopt;
  };
  std::optional<LogId> found = request.prev ? contradicted_by(*request.prev) : std::nullopt;
  for (auto entry = request.entries.begin(); !found && entry != request.entries.end(); ++entry)
    found = contradicted_by(entry->id);
  return found;
}

// None: the entry before the request's matches, so the whole prefix does (Log Matching, thesis §3.5).
std::optional<AppendResponse> RaftCore::RefuseAppend(const AppendRequest& request) const {
  const LogIndex prev_end = EndOf(request.prev);
  // What is committed here equals what any leader has, also where it was purged.
  if (prev_end <= commit_.end()) return std::nullopt;
  LogIndex hint = log_.end();
  if (prev_end <= log_.end()) {
    // A log that databend-meta has left may hold entries of several leaders of one term.
    if (log_.IdAt(prev_end.Prev()) == request.prev) return std::nullopt;
    hint = log_.LastEndNotAfter(prev_end.Prev(), request.prev->term);
  }
  hint = std::max(hint, commit_.end());
  std::optional<Term> hint_term;
  if (auto id = log_.IdBefore(hint)) hint_term = id->term;
  return AppendResponse{.term = hard_state_.term,
                        .success = false,
                        .end = hint,
                        .hint_term = hint_term,
                        .refused = request.prev,
                        .round = request.round};
}

// Appends what is new. A late or repeated request changes nothing: only an entry that differs cuts the log.
void RaftCore::StoreEntries(AppendRequest& request) {
  std::size_t known = 0;
  for (const Entry& entry : request.entries) {
    // Ids decide: one id never stands for two contents.
    const bool same = entry.id.index < log_.begin() || log_.IdAt(entry.id.index) == entry.id;
    if (!same) break;
    ++known;
  }
  if (known == request.entries.size()) return;
  const LogIndex cut = request.entries[known].id.index;
  if (cut < log_.end()) {
    CHECK_GE(cut, commit_.end());
    log_.TruncateFrom(cut);
    membership_.TruncateFrom(cut);
    step_.Write().truncate_from = cut;
    Trace(TraceKind::kLogTruncated, cut.value());
  }
  for (; known < request.entries.size(); ++known) AppendToLog(std::move(request.entries[known]));
}

void RaftCore::SetCommitEnd(LogIndex end) {
  CHECK_LE(end, log_.end());
  if (!commit_.Raise(end)) return;
  if (const auto last = log_.IdBefore(end); last && last->term == hard_state_.term) election_.OnCommitInTerm();
  if (auto* leader = std::get_if<Leader>(&role_)) {
    leader->uncommitted.CommitTo(end);
    // The backoff of the election ends with the first commit.
    leader->quorum_check_at = std::min(leader->quorum_check_at, step_.now + options_.election_timeout_min);
  }
  Trace(TraceKind::kCommitted, commit_.end().value());
}

// --- leader side

void RaftCore::OnMessage(NodeId from, const AppendResponse& response) {
  auto* leader = std::get_if<Leader>(&role_);
  Progress* progress = leader ? leader->tracker.Find(from) : nullptr;
  if (progress == nullptr) return;
  // A node whose volume was rolled back can lead a term twice, and get a late answer to its first leadership.
  if (response.success && std::max(response.end, response.received_end) > log_.end()) return;
  progress->Answered(step_.now, response, options_);
  if (response.success) {
    progress->Acked(response.end, leader->round);
    progress->Received(response.received_end);
    if (response.no_space) progress->WaitForSpace();
    AdvanceCommit();
    AdvanceChanges();
  } else if (progress->mode() != Progress::Mode::kSnapshot && EndOf(response.refused) > progress->match_end()) {
    // The follower's last entry at the hint has `hint_term`; nothing of a later term can match there.
    const LogIndex retry = response.hint_term ? log_.LastEndNotAfter(response.end, *response.hint_term)
                                              : std::min(response.end, log_.end());
    progress->Refused(retry);
  }
  ConfirmReads();
  AdvanceTransfer();
}

void RaftCore::AdvanceCommit() {
  auto& leader = std::get<Leader>(role_);
  const LogIndex end = leader.tracker.QuorumEnd(membership_.current(), durability_.durable_end());
  if (end <= commit_.end()) return;
  CHECK_LE(end, log_.end());
  // Only an entry of the own term commits by counting; it takes the older ones along (thesis §3.6.2).
  if (log_.IdAt(end.Prev())->term != hard_state_.term) return;
  const bool first_of_term = commit_.end() <= leader.term_start && end > leader.term_start;
  SetCommitEnd(end);
  if (first_of_term) leader.reads.AdmitEarly(PublishedEnd());
}

// The read index, and the commit index that followers are told. No node has applied a later entry, so no client has
// seen one (decision 0049). Earlier leaders may have published everything before this term. A removed leader steps down
// in this step, and has no later chance to tell.
LogIndex RaftCore::PublishedEnd() const {
  const auto& leader = std::get<Leader>(role_);
  if (IsRemoved()) return commit_.end();
  return std::min(commit_.end(), std::max(leader.applied_end, leader.term_start.Next()));
}

bool RaftCore::MaySend(const Progress& progress) const {
  return progress.CanSend(options_.inflight_max, options_.inflight_bytes_max);
}

// A window holds at least two appends, so that the link is busy while one is acknowledged.
std::size_t RaftCore::AppendBytesMax(const Progress& progress) const {
  const bool is_narrowed = progress.window_bytes() < options_.inflight_bytes_max;
  return is_narrowed ? std::min(options_.append_bytes_max, progress.window_bytes() / 2) : options_.append_bytes_max;
}

AppendRequest RaftCore::NextAppend(const Progress& progress) const {
  const std::optional<LogId> prev = log_.IdBefore(progress.next());
  // Without the entry before it, an append would claim to start the log.
  CHECK(progress.next() == LogIndex(0) || prev.has_value());
  return {.term = hard_state_.term,
          .prev = prev,
          .entries = {},
          .commit_end = PublishedEnd(),
          .round = std::get<Leader>(role_).round};
}

void RaftCore::SendEntries(NodeId to, Progress& progress, std::vector<Entry> entries) {
  AppendRequest request = NextAppend(progress);
  std::size_t bytes = 0;
  for (const Entry& entry : entries) bytes += entry.ByteSize();
  progress.Sent(LogIndex(progress.next().value() + entries.size()), bytes);
  request.entries = std::move(entries);
  progress.ToldCommit(request.commit_end);
  SendNow(to, std::move(request));
}

void RaftCore::SendCommitPoint(NodeId to, Progress& progress) {
  progress.ToldCommit(PublishedEnd());
  SendNow(to, NextAppend(progress));
}

// Sends one append from what is in memory, or asks for what is not; false when nothing was sent.
bool RaftCore::SendMissing(NodeId to, Progress& progress) {
  if (progress.next() < log_.cached_begin()) {
    LoadForPeer(to, progress);
    return false;
  }
  SendEntries(to, progress, log_.Slice(progress.next(), options_.append_entries_max, AppendBytesMax(progress)));
  return true;
}

// Sends what `to` misses, as far as its window allows.
void RaftCore::Replicate(NodeId to, Progress& progress) {
  CHECK_LE(progress.next(), log_.end());
  CHECK_LE(progress.match_end(), progress.next());
  if (progress.mode() == Progress::Mode::kSnapshot) return;
  // A node that does not campaign must not get the newest log. It would vote for nobody, and if this leader dies, its
  // vote may be needed in a joint configuration. So a removed voter waits for the commit of its removal. A learner
  // waits for the first commit of the term: an earlier leader may have begun to promote it.
  const auto& leader = std::get<Leader>(role_);
  if (leader.tracker.IsHeldBack(to, commit_.end())) return;
  if (commit_.end() <= leader.term_start && membership_.current().IsLearner(to)) return;
  const bool reachable_by_log = progress.next() >= std::max(log_.begin(), imported_end_) &&
                                (progress.next() == LogIndex(0) || log_.IdBefore(progress.next()).has_value());
  if (!reachable_by_log) {
    // Only a probe has to wait for its turn: no answer to what is in flight can lead back into the log.
    if (progress.mode() == Progress::Mode::kProbe && !MaySend(progress)) return;
    if (commit_.emitted_end() >= imported_end_) StartSnapshot(to, progress);
    if (progress.takes_snapshot()) progress.AwaitSnapshot();
    return;
  }
  if (progress.mode() == Progress::Mode::kProbe) {
    if (MaySend(progress)) static_cast<void>(SendMissing(to, progress));
    return;
  }
  while (progress.next() < log_.end() && MaySend(progress)) {
    if (!SendMissing(to, progress)) return;
  }
  // A follower that gets no further append learns of a commit at once. If its window is full, the answer reopens it.
  if (progress.commit_told() < std::min(PublishedEnd(), progress.next())) SendCommitPoint(to, progress);
}

// Keeps `to` from campaigning, carries the commit point and the confirmation round, and shows up a lost append.
void RaftCore::SendHeartbeat(NodeId to, Progress& progress) {
  const LogIndex next = progress.next();
  if (progress.mode() == Progress::Mode::kReplicate && (next == LogIndex(0) || log_.IdBefore(next))) {
    SendCommitPoint(to, progress);
    return;
  }
  const auto& leader = std::get<Leader>(role_);
  SendNow(to, AppendRequest{.term = hard_state_.term,
                            .prev = std::nullopt,
                            .entries = {},
                            .commit_end = LogIndex(0),
                            .round = leader.round});
}

void RaftCore::ReplicateAll() {
  auto& leader = std::get<Leader>(role_);
  if (leader.reads.NeedsRound()) {
    SendRound();
    ConfirmReads();  // a single voter needs nobody
  }
  for (auto& [id, progress] : leader.tracker.peers()) {
    const std::size_t before = step_.out.messages.size();
    Replicate(id, progress);
    if (leader.broadcast_due && step_.out.messages.size() == before) SendHeartbeat(id, progress);
  }
  leader.broadcast_due = false;
}

void RaftCore::LeaderTick() {
  auto& leader = std::get<Leader>(role_);
  if (step_.now >= leader.quorum_check_at) {
    // A leader that a quorum does not answer cannot commit; it makes way (check-quorum, thesis §6.2).
    if (!leader.tracker.HeardFromQuorum(membership_.current(), step_.now - options_.election_timeout_min)) {
      BecomeFollower(hard_state_.term, std::nullopt);
      return;
    }
    leader.quorum_check_at = step_.now + options_.election_timeout_min / 2;
  }
  if (leader.transfer && step_.now >= leader.transfer->deadline) EndTransfer(TransferResult::kTimedOut);
  if (step_.now < leader.heartbeat_at) return;
  leader.heartbeat_at = step_.now + options_.heartbeat_interval;
  // Reads whose round got lost are confirmed by this one.
  SendRound();
  for (auto& [id, progress] : leader.tracker.peers()) progress.OnHeartbeat(step_.now, leader.round, options_);
  EndFarewells();
  ExpireChanges();
  AdvanceChanges();
  if (leader.transfer) leader.transfer->told = false;  // the message may have got lost
  AdvanceTransfer();
  RecordKnownDisks();
}

// Removed members are sent the rest until they know that they are removed: then they stop campaigning and do not wait
// for a leader after a restart.
void RaftCore::EndFarewells() {
  auto& leader = std::get<Leader>(role_);
  for (const auto& [id, was_told] : leader.tracker.EndFarewells(leader.round, step_.now)) {
    Trace(TraceKind::kFarewellEnded, id.value(), was_told ? 1 : 0);
  }
}

}  // namespace metasrv
