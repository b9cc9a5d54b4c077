// Linearizable reads from any node: ReadIndex, batched into confirmation rounds (thesis §6.4), or under a lease
// (§6.4.1).
#include <utility>

#include "common/check.h"
#include "consensus/core.h"

namespace metasrv {

void RaftCore::Handle(const Read& read) {
  if (std::holds_alternative<Leader>(role_)) {
    AddRead(read, std::nullopt);
    return;
  }
  const auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || !follower->leader) {
    step_.out.reads.push_back({read.id, std::nullopt});
    return;
  }
  forwarded_reads_.Add(read.id, step_.now + options_.election_timeout_min);
  SendNow(*follower->leader, ReadIndexRequest{.term = hard_state_.term, .id = read.id});
}

void RaftCore::OnReadIndexRequest(NodeId from, const Read& request) {
  const auto* leader = std::get_if<Leader>(&role_);
  // Who is sent no entries, because it was removed, would wait for them in vain.
  if (leader != nullptr && leader->tracker.Find(from) != nullptr) {
    AddRead(request, from);
  } else {
    AnswerRead({.id = request.id, .from = from, .end = {}}, std::nullopt);
  }
}

void RaftCore::AddRead(const Read& read, std::optional<NodeId> from) {
  auto& leader = std::get<Leader>(role_);
  const ReadQueue::Item item{.id = read.id, .from = from, .end = PublishedEnd(), .time = read.time};
  if (commit_.end() <= leader.term_start) {
    // Before an own entry is committed this leader may not know what its predecessors committed.
    leader.reads.AddEarly(item);
  } else if (leader.lease.Holds(step_.now)) {
    Trace(TraceKind::kLeaseRead, item.end.value());
    AnswerRead(item, item.end);
    // Only reads renew a lease between heartbeats, so an idle cluster sends nothing for it.
    if (leader.lease.NeedsRenewal(step_.now)) SendRound();
  } else {
    if (leader.lease.enabled()) Trace(TraceKind::kLeaseMissed, item.end.value());
    leader.reads.Add(item);
  }
}

void RaftCore::OnMessage(NodeId, const ReadIndexResponse& response) {
  if (forwarded_reads_.Take(response.id)) step_.out.reads.push_back({response.id, response.end, response.time});
}

void RaftCore::AnswerRead(const ReadQueue::Item& item, std::optional<LogIndex> end) {
  if (item.from) {
    SendNow(*item.from, ReadIndexResponse{.term = hard_state_.term, .id = item.id, .end = end, .time = item.time});
  } else {
    step_.out.reads.push_back({item.id, end, item.time});
  }
}

// Starts the next confirmation round; it leaves with this step's messages.
void RaftCore::SendRound() {
  auto& leader = std::get<Leader>(role_);
  leader.reads.Send(++leader.round);
  leader.lease.Sent(leader.round, step_.now);
  leader.broadcast_due = true;
}

void RaftCore::ConfirmReads() {
  auto& leader = std::get<Leader>(role_);
  const std::uint64_t round = leader.tracker.QuorumRound(membership_.current(), leader.round);
  CHECK_LE(round, leader.round);
  if (leader.lease.enabled()) {
    const Duration promise = leader.tracker.ShortestPromise(membership_.current(), round).value_or(options_.Promise());
    leader.lease.Confirmed(round, options_.LeaseSpan(promise), step_.now);
  }
  for (const ReadQueue::Item& item : leader.reads.Confirm(round)) {
    CHECK_LE(item.end, commit_.end());
    AnswerRead(item, item.end);
  }
}

void RaftCore::DropLease(LeaseEnd why) {
  auto& lease = std::get<Leader>(role_).lease;
  const bool held = lease.Holds(step_.now);
  why == LeaseEnd::kTransfer ? lease.Forfeit() : lease.Drop();
  if (held) Trace(TraceKind::kLeaseDropped, static_cast<std::uint64_t>(why));
  CHECK(!lease.Holds(step_.now));
}

// A clock that stood still makes a lease last too long, one that ran ahead ends a voter's promise too early. A mere
// pause cannot: `now` was read after it.
void RaftCore::Handle(const ClockJumped& jump) {
  if (std::holds_alternative<Leader>(role_)) {
    DropLease(LeaseEnd::kClockJump);
    return;
  }
  if (jump.kind == ClockJumped::Kind::kPause || !MayOweLoyalty()) return;
  election_.StickToLeaderUntil(step_.now + options_.LongestLeasePeriod());
  election_.SetLeasedUntil(election_.sticky_until());
  if (std::holds_alternative<Follower>(role_)) {
    ResetElectionTimer();
  } else {
    BecomeFollower(hard_state_.term, std::nullopt);
  }
}

void RaftCore::ExpireForwardedReads() {
  for (const RequestId id : forwarded_reads_.TakeExpired(step_.now)) step_.out.reads.push_back({id, std::nullopt});
}

void RaftCore::FailForwardedReads() {
  for (const RequestId id : forwarded_reads_.TakeAll()) step_.out.reads.push_back({id, std::nullopt});
}

}  // namespace metasrv
