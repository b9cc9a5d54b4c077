// Which disks count: a voter is a pair of node id and incarnation (docs/decisions/0013; thesis §3.2, §4.1).
#include "consensus/identity.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "consensus/core.h"

namespace metasrv {

Incarnation MembershipIdentity::Recorded(NodeId id) const {
  const auto found = std::ranges::find(disks, id, &RecordedDisk::node);
  return found == disks.end() ? Incarnation() : found->disk;
}

void MembershipIdentity::Record(NodeId id, Incarnation disk) {
  CHECK(disk != Incarnation());
  const auto found = std::ranges::find(disks, id, &RecordedDisk::node);
  if (found == disks.end()) {
    disks.push_back({id, disk});
  } else {
    found->disk = disk;
  }
}

Incarnation MakeIncarnation(std::uint64_t random, bool started_empty) {
  return Incarnation(started_empty ? random | 1 : std::max<std::uint64_t>(random & ~std::uint64_t{1}, 2));
}

bool StartedEmpty(Incarnation disk) { return (disk.value() & 1) != 0; }

bool Counts(Incarnation recorded, Incarnation disk) {
  return recorded == Incarnation() ? !StartedEmpty(disk) : recorded == disk;
}

ClusterId RaftCore::cluster() const {
  const ClusterId recorded = membership_.current().identity.cluster;
  return recorded != ClusterId() ? recorded : options_.cluster;
}

bool RaftCore::CountsDisk(NodeId voter, Incarnation disk) const {
  return Counts(membership_.current().identity.Recorded(voter), disk);
}

// Every config has this node and at most one other voter. Then every quorum of this membership contains this node, and
// so does every quorum of whatever membership came after it: that one had to be stored here first.
bool RaftCore::IsIndispensable() const {
  const auto& configs = membership_.current().configs;
  return !configs.empty() && std::ranges::all_of(configs, [this](const NodeSet& config) {
    return config.size() <= 2 && Contains(config, options_.id);
  });
}

// A vote is a promise about a log, so only the disk that made the log's promises may give it.
bool RaftCore::MayVote(const VoteRequest& request) {
  if (request.indispensable || Counts(request.recorded, disk_.name())) return true;
  Trace(TraceKind::kWipedVoterRefused, request.term.value(), request.recorded.value());
  return false;
}

// A vote goes from one disk to one disk. A late one for another disk of this node was given for that disk's log.
bool RaftCore::AdmitVote(const Received& received, const VoteResponse& vote) {
  if (vote.candidate != disk_.name()) return false;
  if (IsIndispensable() || CountsDisk(received.from, received.incarnation)) return true;
  Trace(TraceKind::kForeignDisk, received.from.value(), received.incarnation.value());
  return false;
}

void RaftCore::StampCandidate(Incarnation disk) {
  for (Outgoing& outgoing : step_.out.messages) {
    if (auto* vote = std::get_if<VoteResponse>(&outgoing.message)) vote->candidate = disk;
  }
}

void RaftCore::StampMessages() {
  const MembershipIdentity& identity = membership_.current().identity;
  for (Outgoing& outgoing : step_.out.messages) {
    if (auto* vote = std::get_if<VoteRequest>(&outgoing.message)) {
      vote->recorded = identity.Recorded(outgoing.to);
      vote->indispensable = IsIndispensable();
    } else if (auto* append = std::get_if<AppendRequest>(&outgoing.message)) {
      append->recorded = identity.Recorded(outgoing.to);
      append->lease = options_.lease ? LeaseKind::kShort : LeaseKind::kNone;
    } else if (auto* response = std::get_if<AppendResponse>(&outgoing.message)) {
      response->fitness = fitness();
      response->promise = options_.Promise();
      if (IsLogBacklogged()) response->received_end = LogIndex(0);
    }
  }
}

// This node's disk is known to count under another name than the one it started with.
void RaftCore::Handle(const RenameDisk& rename) {
  if (!std::holds_alternative<Follower>(role_)) BecomeFollower(hard_state_.term, std::nullopt);
  disk_.Rename(rename.name);
  ResetElectionTimer();
}

bool RaftCore::HearsOtherDisk(NodeId node, Incarnation disk) const {
  const auto* leader = std::get_if<Leader>(&role_);
  const Progress* progress = leader ? leader->tracker.Find(node) : nullptr;
  if (progress == nullptr || progress->incarnation() == Incarnation() || progress->incarnation() == disk) return false;
  return progress->stranger() == Incarnation() &&
         leader->tracker.Heard(node, step_.now - options_.election_timeout_min);
}

// The leader says which disk counts for this node. Late words, from before it changed that, count for nothing: a node
// that believed them would have its operator empty a directory that may be the only whole one.
void RaftCore::NoteRecordedDisk(const AppendRequest& request) {
  const std::optional<LogId> known = membership_.current_id();
  const LogIndex end(request.prev ? request.prev->index.value() + 1 + request.entries.size() : request.entries.size());
  if (known && known->term == request.term && std::max(request.commit_end, end) <= known->index) return;
  if (!disk_.NoteRecorded(request.recorded)) return;
  Trace(TraceKind::kDiskRefused, hard_state_.term.value(), request.recorded.value());
}

// Whether what `from` answered may be looked at: an answer from a disk that does not count is as good as none.
bool RaftCore::AdmitAnswer(const Received& received) {
  if (const auto* vote = std::get_if<VoteResponse>(&received.message)) return AdmitVote(received, *vote);
  if (const auto* request = std::get_if<VoteRequest>(&received.message)) {
    // An old disk of a pair still takes itself for indispensable. A newer log that has replaced it knows better.
    const bool overrules_log = IsUpToDate(*request) && !IsUpToDate(request->last);
    if (!overrules_log) return true;
    return membership_.current().IsVoter(received.from) && CountsDisk(received.from, received.incarnation);
  }
  if (const auto* request = std::get_if<AppendRequest>(&received.message)) NoteRecordedDisk(*request);
  const auto* response = std::get_if<AppendResponse>(&received.message);
  return response == nullptr || AdmitProgress(received.from, received.incarnation, response);
}

bool RaftCore::AdmitProgress(NodeId from, Incarnation disk, const AppendResponse* response) {
  auto* leader = std::get_if<Leader>(&role_);
  Progress* progress = leader ? leader->tracker.Find(from) : nullptr;
  if (progress == nullptr) return true;
  if (response != nullptr) progress->AllowOverdueProbe();
  if (membership_.current().IsVoter(from) && !CountsDisk(from, disk)) {
    const bool late = response != nullptr && response->round <= progress->round();
    if (!late && !progress->NoteStranger(disk)) Trace(TraceKind::kForeignDisk, from.value(), disk.value());
    // While nobody else can be elected, anything that is alive keeps this node in office, so that it can repair.
    if (response != nullptr && IsIndispensable()) progress->Heard(step_.now);
    return false;
  }
  progress->ForgetStranger();
  if (response != nullptr && response->round < progress->trusted_round()) return false;
  if (progress->incarnation() == Incarnation()) {
    // Nothing was acknowledged by nobody; disks without a name are for tests that do not care.
    if (disk != Incarnation()) CHECK_EQ(progress->match_end(), LogIndex(0));
    progress->SetIncarnation(disk);
  } else if (progress->incarnation() != disk) {
    // A late answer of the disk before this one: each disk that comes next answers to newer rounds.
    if (response != nullptr && response->round <= progress->round()) return false;
    RestartPeer(from, *progress, disk);
  }
  if (response != nullptr && progress->LostTail(*response)) {
    // The same disk, in the same term, without entries that it said were durable.
    Trace(TraceKind::kDiskLied, from.value(), progress->match_end().value());
    RestartPeer(from, *progress, disk);
    // What it said before may still be on its way, in answer to any round up to this one.
    progress->TrustFrom(leader->round + 1);
    return false;
  }
  return true;
}

// Whatever `peer` promised was promised by another disk, or is broken: it starts again from nothing.
void RaftCore::RestartPeer(NodeId peer, Progress& progress, Incarnation disk) {
  if (progress.takes_snapshot()) step_.out.cancel_snapshots.push_back(peer);
  progress.Restart(disk, log_.end());
  CHECK_EQ(progress.match_end(), LogIndex(0));
}

void RaftCore::ForgetReplacedDisks() {
  for (auto& [id, progress] : std::get<Leader>(role_).tracker.peers()) {
    const bool voter = membership_.current().IsVoter(id);
    if (voter && progress.incarnation() != Incarnation() && !CountsDisk(id, progress.incarnation())) {
      RestartPeer(id, progress, Incarnation());
    }
  }
}

Incarnation RaftCore::DiskOf(NodeId id) const {
  if (id == options_.id) return disk_.name();
  const Progress* progress = std::get<Leader>(role_).tracker.Find(id);
  return progress ? progress->incarnation() : Incarnation();
}

// What a new membership says of its voters' disks: those that were recorded stay, a new voter is the disk that caught
// up, and what was not known becomes so.
Membership RaftCore::WithIdentity(Membership next) {
  const Membership& now = membership_.current();
  MembershipIdentity identity{.cluster = cluster(), .disks = {}, .fork = now.identity.fork};
  for (const NodeId id : next.Voters()) {
    Incarnation disk = now.IsVoter(id) ? now.identity.Recorded(id) : DiskOf(id);
    if (disk == Incarnation() && Counts(disk, DiskOf(id))) disk = DiskOf(id);
    if (disk != Incarnation()) identity.Record(id, disk);
  }
  if (identity.fork) {
    // A node that is promoted or removed is not left behind, also for the next fork.
    const auto is_settled = [&](const FormerAddress& at) { return next.IsVoter(at.node) != now.IsVoter(at.node); };
    std::erase_if(identity.fork->former, is_settled);
  }
  CHECK_LE(identity.disks.size(), next.Voters().size());
  next.identity = std::move(identity);
  return next;
}

// After an import nothing is recorded. One entry says it for all once everybody was heard; if somebody stays silent,
// for those that were.
void RaftCore::RecordKnownDisks() {
  const auto& leader = std::get<Leader>(role_);
  const Membership& now = membership_.current();
  if (!MembershipIsSettled() || !leader.changes.empty() || IsTransferring() || now.configs.empty()) return;
  const NodeSet voters = now.Voters();
  if (voters.size() < 2) return;
  const auto recorded = [&](NodeId id) { return now.identity.Recorded(id) != Incarnation(); };
  const auto known = [&](NodeId id) { return recorded(id) || DiskOf(id) != Incarnation(); };
  if (std::ranges::none_of(voters, [&](NodeId id) { return !recorded(id) && known(id); })) return;
  const bool waited = step_.now >= leader.since + options_.promote_timeout;
  if (!std::ranges::all_of(voters, known) && !waited) return;
  ProposeMembership(now);
  CHECK(CountsDisk(options_.id, disk_.name()));
  Trace(TraceKind::kDisksRecorded, membership_.current_id()->index.value());
}

// --- a replaced disk asks to be counted again (administration.md §2.7, "same id, same address, empty directory")

// None: the change is not about a voter's disk. A request may be late: only the disk that answers for the node now may
// take the place of the one that counts, which otherwise lives.
std::optional<MembershipResult> RaftCore::AnswerDisk(const ChangeMembership& change) const {
  const bool asks = change.goal == MembershipGoal::kVoter && change.disk != Incarnation();
  const auto* leader = std::get_if<Leader>(&role_);
  if (!asks || leader == nullptr || !membership_.current().IsVoter(change.node)) return std::nullopt;
  if (CountsDisk(change.node, change.disk)) return std::nullopt;
  const Progress* progress = leader->tracker.Find(change.node);
  const bool answers = progress != nullptr && progress->stranger() == change.disk;
  return answers ? MembershipResult::kOtherDisk : MembershipResult::kSilentDisk;
}

// Two voters, one with a new disk: no quorum of the old disks is left that could commit a removal. But all their
// quorums contain this leader, as all quorums of the new pair do, so the two memberships overlap in it and one step is
// as safe as any single-server change (thesis §4.1). The entry commits once the new disk holds everything before it.
// That is as true while the second voter is being added or removed.
void RaftCore::RecordNewDisk(const ChangeMembership& change) {
  auto& leader = std::get<Leader>(role_);
  CHECK(IsIndispensable());
  CHECK(change.node != options_.id);
  Membership next = WithIdentity(membership_.current());
  next.identity.Record(change.node, change.disk);
  AppendMembership(std::move(next));
  CHECK(CountsDisk(change.node, change.disk));
  CHECK(IsIndispensable());  // still: the voters are the same
  leader.new_disks.push_back({change.id, log_.end()});
  Trace(TraceKind::kDiskReplaced, change.node.value(), change.disk.value());
}

void RaftCore::AnswerNewDisks() {
  auto& waiting = std::get<Leader>(role_).new_disks;
  while (!waiting.empty() && waiting.front().entry_end <= commit_.end()) {
    step_.out.membership_done.push_back(
        {.id = waiting.front().id, .result = MembershipResult::kDone, .unreachable = {}});
    waiting.erase(waiting.begin());
  }
}

}  // namespace metasrv
