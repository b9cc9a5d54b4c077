#include "node/requests/proposals.h"

#include <algorithm>

#include "common/check.h"
#include "node/knobs.h"
#include "sm/growth.h"
#include "sm/row_codec.h"
#include "sm/time_to_live.h"

namespace metasrv::node {
namespace {

// Deadlines are looked at no more often than this, so that expiring many writes stays cheap.
constexpr Duration kExpiryStep = Duration::Millis(50);

Outcome Replaced() { return Failed(pb::FORWARD_NO_LEADER, "another leader's entry took the place of this one"); }

}  // namespace

Proposals::Proposals(Context& context, RaftDriver& driver, std::function<bool()> is_apply_stalled)
    : context_(context),
      driver_(driver),
      is_apply_stalled_(std::move(is_apply_stalled)),
      unplaced_(context),
      waiting_(
          context, [this](Waiter waiter) { Expire(std::move(waiter)); }, kExpiryStep) {}

void Proposals::Propose(std::vector<LocalWrite> writes) {
  struct TooLarge {
    OutcomeDone done;
    std::size_t size;
  };
  std::vector<TooLarge> refused;
  std::vector<pb::Command> large;
  metasrv::Propose batch;
  batch.proposals.reserve(writes.size());
  const Instant now = context_.Now();
  // Each batch begins with a raise until one is applied, because Raft may have refused the earlier ones.
  const auto may_take_seq = [](const LocalWrite& write) { return sm::MayGrow(write.command); };
  if (driver_.machine().is_seq_raise_due() && std::ranges::any_of(writes, may_take_seq)) {
    batch.proposals.push_back({driver_.NextRequestId(), driver_.SeqRaise(driver_.IssueTime()), /*exempt=*/true});
  }
  for (LocalWrite& write : writes) {
    const bool exempt = !sm::MayGrow(write.command);
    const bool has_request_id = !write.command.request_id().empty();
    std::string payload = Serialize(write.command);
    if (payload.size() >= knobs.large_entry_bytes) large.push_back(std::move(write.command));
    if (payload.size() > context_.options.command_bytes_max) {
      refused.push_back({std::move(write.done), payload.size()});
      continue;
    }
    const RequestId id = driver_.NextRequestId();
    unplaced_.Add(id, {now, driver_.commit_waits().Read(now), write.deadline, std::move(write.done), has_request_id},
                  Instant::Never());
    batch.proposals.push_back({id, std::move(payload), exempt});
  }
  if (!batch.proposals.empty()) driver_.Feed(std::move(batch));
  if (!large.empty()) context_.Discard(std::move(large));
  for (TooLarge& write : refused) {
    write.done(Failed(pb::FORWARD_REFUSED, "the command has " + std::to_string(write.size) + " bytes, allowed are " +
                                               std::to_string(context_.options.command_bytes_max)));
  }
}

void Proposals::RaiseSeq(Seq used, OutcomeDone done) {
  if (driver_.stopped()) return done(Stopped());
  if (!driver_.leads()) return done(Failed(pb::FORWARD_NO_LEADER, "this node does not lead"));
  const Instant now = context_.Now();
  const RequestId id = driver_.NextRequestId();
  unplaced_.Add(id, {now, driver_.commit_waits().Read(now), now + context_.options.leader_wait, std::move(done)},
                Instant::Never());
  driver_.Feed(metasrv::Propose{{{id, driver_.SeqRaise(driver_.IssueTime(), used), /*exempt=*/true}}});
}

std::string Proposals::Serialize(pb::Command& command) {
  command.set_time_ms(driver_.IssueTime().value());
  if (driver_.log_clock().lags()) sm::ExtendTimesToLive(command, LogClock::kSlewDivisor);
  return sm::Serialize(command);
}

void Proposals::OnProposed(const Proposed& proposed) {
  std::optional<Waiter> waiter = unplaced_.Take(proposed.id);
  if (!waiter) return;
  if (proposed.over_limit) {
    return waiter->done(Failed(pb::FORWARD_BUSY, "the leader waits for its quorum or its disk"));
  }
  if (!proposed.entry) return waiter->done(Failed(pb::FORWARD_NO_LEADER, "this node does not lead"));
  waiter->term = proposed.entry->term;
  const Instant deadline = waiter->deadline;
  waiting_.Add({proposed.entry->index, proposed.entry->term}, *std::move(waiter), deadline);
}

Outcome Proposals::OutcomeOf(sm::Applied& applied) const {
  if (applied.unreadable) {
    return Failed(pb::FORWARD_REFUSED, "nothing was written: the command can not be read back; is all its text UTF-8?");
  }
  Outcome outcome;
  *outcome.reply.mutable_applied() = std::move(applied.reply);
  outcome.reply.set_leader(context_.id().value());
  outcome.entry = applied.id;
  return outcome;
}

std::optional<CommitDelay> Proposals::ReportIfSlow(const Waiter& waiter) const {
  const Instant now = context_.Now();
  const Duration took = now - waiter.since;
  if (took < kSlowCommit) return std::nullopt;
  CommitDelay delay = driver_.commit_waits().LongestSince(waiter.waits, now);
  if (delay == CommitDelay::kLogWrite && context_.env.file_work) delay = context_.env.file_work(took).value_or(delay);
  context_.Emit({TraceKind::kSlowCommit, std::to_underlying(delay), static_cast<std::uint64_t>(took.micros()), {}});
  return delay;
}

void Proposals::Expire(Waiter waiter) const {
  Outcome outcome = Failed(pb::FORWARD_UNKNOWN, "no quorum confirmed the write in time");
  outcome.delay = ReportIfSlow(waiter);
  waiter.done(std::move(outcome));
}

void Proposals::OnQuiet() {
  if (waiting_.empty() || driver_.applied_end() >= driver_.raft().commit_end() || stall_timer_.is_set()) return;
  stall_timer_.Set(context_.Now() + context_.options.leader_wait / 8, [this] {
    GiveUpIfStalled();
    OnQuiet();
  });
}

// Databend's client resends a write after its timeout, which may be as short as 4 s. A write that would then count
// twice is given up before, with a status that the client does not retry.
void Proposals::GiveUpIfStalled() {
  if (!is_apply_stalled_()) return;
  const Instant proposed_by = context_.Now() - context_.options.leader_wait;
  const auto is_at_risk = [&](const Waiter& waiter, Instant) {
    return !waiter.has_request_id && waiter.since <= proposed_by;
  };
  for (Waiter& waiter : waiting_.TakeIf(is_at_risk)) {
    waiter.done(Failed(pb::FORWARD_UNKNOWN,
                       "node " + std::to_string(context_.id().value()) + " needs its stalled disk to tell the result"));
  }
}

void Proposals::OnApplied(sm::Applied& applied) {
  const Place place{applied.id.index, applied.id.term};
  while (auto waiter = waiting_.TakeUpTo(LastAt(applied.id.index))) {
    if (waiter->first == place) {
      context_.Measure(Stage::kCommit, waiter->second.since);
      Outcome outcome = OutcomeOf(applied);
      outcome.delay = ReportIfSlow(waiter->second);
      waiter->second.done(std::move(outcome));
    } else {
      waiter->second.done(Replaced());
    }
  }
  FailEarlierTerms(applied.id.term);
}

void Proposals::OnInstalled(const LogId& last) {
  while (auto waiter = waiting_.TakeUpTo(LastAt(last.index))) {
    waiter->second.done(Failed(pb::FORWARD_UNKNOWN, "a snapshot replaced the state"));
  }
  FailEarlierTerms(last.term);
}

// Terms never fall along the log, so no entry of an earlier term can commit behind one of `term`. An idle cluster may
// never reach the indexes of those entries.
void Proposals::FailEarlierTerms(Term term) {
  if (std::exchange(applied_term_, term) == term) return;
  const auto is_earlier = [term](const Waiter& waiter, Instant) { return waiter.term < term; };
  for (Waiter& waiter : waiting_.TakeIf(is_earlier)) waiter.done(Replaced());
}

void Proposals::Stop() {
  for (Waiter& waiter : unplaced_.Drain()) waiter.done(Stopped());
  for (Waiter& waiter : waiting_.Drain()) waiter.done(Failed(pb::FORWARD_UNKNOWN, "this node stopped"));
}

}  // namespace metasrv::node
