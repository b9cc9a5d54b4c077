#include "node/requests/reads.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "sm/row_codec.h"

namespace metasrv::node {
namespace {

// Pause before a request for a read index is repeated, if no leader has answered it.
constexpr Duration kAskAgain = Duration::Millis(50);

// The time of the last entry from `begin` to `end` that has one, or 0. None if that entry is not in memory.
std::optional<WallMillis> TimeOfLast(const Log& log, LogIndex begin, LogIndex end) {
  for (; end > begin; end = end.Prev()) {
    if (end <= log.cached_begin()) return std::nullopt;
    const Entry& entry = log.At(end.Prev());
    const auto time = entry.kind == EntryKind::kNormal ? sm::PeekTime(*entry.payload) : std::nullopt;
    if (time) return WallMillis(*time);
  }
  return WallMillis();
}

}  // namespace

Reads::Reads(Context& context, RaftDriver& driver, std::function<bool()> can_catch_up,
             std::function<bool()> is_apply_stalled)
    : context_(context),
      driver_(driver),
      applier_(driver.applier()),
      can_catch_up_(std::move(can_catch_up)),
      is_apply_stalled_(std::move(is_apply_stalled)),
      batches_(context, [this](Batch batch) { GoOn(std::move(batch)); }),
      questions_(context),
      pending_(context, driver, [this] { ServeEarly(); }) {}

bool Reads::Refuse(ReadDone& done) {
  if (!driver_.stopped() && !barred_ && readers_ < context_.options.pending_reads_max) return false;
  done(ResultOf(driver_.stopped() ? ReadStatus::kStopped : barred_ ? ReadStatus::kNoLeader : ReadStatus::kBusy));
  return true;
}

void Reads::Add(View view, ReadDone done) {
  if (Refuse(done)) return;
  ++readers_;
  had_early_reader_ |= view == View::kEarly;
  if (arriving_.empty()) context_.env.loop.Post(context_.lifetime.Guard([this] { AskNew(); }));
  (view == View::kEarly ? arriving_.early_readers : arriving_.readers).push_back(std::move(done));
}

void Reads::Await(const ReadResult& early, Redirect redirect, ReadDone done) {
  ReadDone at_own_time = [time = early.now, end = early.lag->last.index.Next(), redirect,
                          done = std::move(done)](ReadResult full) mutable {
    // A stream has answered from the early view. Only the state at the end of the lag agrees with those answers.
    if (redirect == Redirect::kTooLate && full.status == ReadStatus::kReady && full.applied_end != end)
      return done({.status = ReadStatus::kNoLeader});
    full.now = std::max(full.now, time);
    done(std::move(full));
  };
  FullView& view = *early.full_view;
  if (view.result_) return at_own_time(*view.result_);
  if (Refuse(at_own_time)) return;
  ++readers_;
  (redirect == Redirect::kPossible ? view.redirectable_ : view.waiting_).push_back(std::move(at_own_time));
}

void Reads::AskNew() {
  if (arriving_.empty()) return;
  Batch batch = std::exchange(arriving_, {});
  batch.number = ++last_batch_;
  batch.since = context_.Now();
  batch.give_up = context_.Now() + context_.options.leader_wait;
  Ask(std::move(batch));
}

// The message to the leader, or its answer, may get lost; so the question is repeated after a while in any case.
void Reads::Ask(Batch&& batch) {
  const RequestId id = driver_.NextRequestId();
  batch.asked.push_back(id);
  questions_.Add(id, batch.number, Instant::Never());
  batch.go_on_at = context_.Now() + context_.options.leader_wait / 8;
  Keep(std::move(batch));
  driver_.Feed(metasrv::Read{id});
}

void Reads::Keep(Batch&& batch) {
  const Instant due = std::min(batch.go_on_at, batch.give_up);
  const std::uint64_t number = batch.number;
  batches_.Add(number, std::move(batch), due);
}

void Reads::GoOn(Batch&& batch) {
  const Instant now = context_.Now();
  if (ShouldRedirect(batch)) RedirectClients(batch);
  if (batch.empty()) return Forget(batch);
  if (!batch.end) return now >= batch.give_up ? End(std::move(batch), ReadStatus::kNoLeader) : Ask(std::move(batch));
  const bool is_stuck = AvailableEnd() < *batch.end && AvailableEnd() == batch.available_end &&
                        (!can_catch_up_() || now >= batch.advanced_at + context_.options.leader_wait);
  if (!is_stuck && now < batch.give_up) return AwaitEntries(std::move(batch));
  End(std::move(batch), driver_.raft().LeaderIsFresh() ? ReadStatus::kBehind : ReadStatus::kNoLeader);
}

// A new leader has a moment to answer. A node that has had no leader for longer than an election takes may be the only
// one without.
bool Reads::ShouldRedirect(const Batch& batch) const {
  const Instant now = context_.Now();
  const Duration wait = context_.options.leader_wait;
  if (driver_.leads() || now < batch.since + wait / 2) return false;
  if (!leader_) return now >= leader_since_ + wait;
  return driver_.raft().LeaderIsFresh() && now >= leader_since_ + wait / 4;
}

void Reads::RedirectClients(Batch& batch) {
  const ReadResult refusal = ResultOf(batch.end && leader_ ? ReadStatus::kBehind : ReadStatus::kNoLeader);
  if (batch.end) early_batches_.erase({*batch.end, batch.number});
  if (batch.full_view) Tell(std::exchange(batch.full_view->redirectable_, {}), refusal);
  Tell(std::exchange(batch.early_readers, {}), refusal);
}

// Applying needs the disk for a bulk entry and behind a backlog of rows, so committed entries on a disk that hangs
// count only once they are applied.
LogIndex Reads::AvailableEnd() const {
  return std::max(applier_.applied_end(), std::min(driver_.raft().commit_end(), driver_.raft().durable_end()));
}

void Reads::AwaitEntries(Batch&& batch) {
  if (std::exchange(batch.available_end, AvailableEnd()) != AvailableEnd()) batch.advanced_at = context_.Now();
  batch.go_on_at = context_.Now() + context_.options.leader_wait / 8;
  Keep(std::move(batch));
}

void Reads::OnReadReady(const ReadReady& ready) {
  const std::optional<std::uint64_t> number = questions_.Take(ready.id);
  if (!number) return;
  std::optional<Batch> batch = batches_.Take(*number);
  if (!batch) return;  // its time has come: it is about to ask again, or to be given up
  if (batch->end) return Keep(*std::move(batch));
  if (!ready.end) {
    // No leader serves a removed node, so waiting would only delay the client's move to a member.
    const bool is_removed = driver_.view().leader && !driver_.raft().membership().Contains(context_.id());
    if (is_removed) return End(*std::move(batch), ReadStatus::kNoLeader);
    batch->go_on_at = std::min(batch->go_on_at, context_.Now() + kAskAgain);
    return Keep(*std::move(batch));
  }
  batch->end = ready.end;
  batch->time = ready.time;
  context_.Measure(Stage::kConfirmRead, batch->since);
  if (applier_.applied_end() >= *ready.end) return End(*std::move(batch), ReadStatus::kReady);
  // A leader answered; from here on it is a matter of catching up.
  batch->give_up = context_.Now() + context_.options.catch_up_timeout;
  batch->advanced_at = context_.Now();
  if (!batch->early_readers.empty()) early_batches_.emplace(*ready.end, *number);
  AwaitEntries(*std::move(batch));
}

void Reads::OnView(const RaftView& view) {
  if (std::exchange(leader_, view.leader) != view.leader) leader_since_ = context_.Now();
  if (!view.leader) return;
  batches_.CapDeadlines(context_.Now(), [](std::uint64_t, const Batch& batch) { return !batch.end; });
}

void Reads::OnQuiet() {
  ServeApplied();
  ServeEarly();
}

void Reads::ServeApplied() {
  const LogIndex applied = applier_.applied_end();
  if (std::exchange(served_end_, applied) == applied) return;
  pending_.Trim();
  const auto is_ready = [&](const Batch& batch, Instant) { return batch.end && *batch.end <= applied; };
  for (Batch& batch : batches_.TakeIf(is_ready)) End(std::move(batch), ReadStatus::kReady);
}

// A lag includes the batch that is being applied, so that the state will stand exactly at its end.
void Reads::ServeEarly() {
  // A follower that serves reads collects the keys of a large entry before that is committed.
  if (applier_.is_speculating() && !driver_.view().leads && std::exchange(had_early_reader_, false)) pending_.Extend();
  // An early view could not be completed on a stalled disk, and a stream that has begun cannot be redirected.
  if (early_batches_.empty() || !applier_.applying_end() || (!driver_.leads() && is_apply_stalled_())) return;
  // A cascade deletes keys that no entry names.
  if (applier_.machine().row_counts().with_cascade_ids > 0) return;
  pending_.Extend();
  const LogIndex end = std::min(pending_.end(), driver_.raft().published_end());
  if (end < std::max(*applier_.applying_end(), early_batches_.begin()->first)) return;
  // The entries of the lag remove what has expired by their time, so the view must hide that.
  std::optional<WallMillis> time = TimeOfLast(driver_.raft().log(), applier_.applied_end(), end);
  if (!time) return;
  std::vector<ReadDone> readers;
  while (!early_batches_.empty() && early_batches_.begin()->first <= end) {
    std::optional<Batch> batch = batches_.Take(early_batches_.extract(early_batches_.begin()).value().second);
    if (!batch) continue;  // it is being answered
    time = std::max(*time, batch->time);
    std::ranges::move(std::exchange(batch->early_readers, {}), std::back_inserter(readers));
    batch->empty() ? Forget(*batch) : Keep(*std::move(batch));
  }
  Tell(std::move(readers), EarlyView(end, *time));
}

ReadResult Reads::EarlyView(LogIndex end, WallMillis time) {
  ReadResult view = ResultOf(ReadStatus::kReady, time);
  view.lag = std::make_shared<const Lag>(Lag{*driver_.raft().log().IdBefore(end), pending_.keys()});
  if (last_full_view_.first == end) view.full_view = last_full_view_.second.lock();
  if (view.full_view && !view.full_view->result_) return view;
  Batch batch;
  batch.number = ++last_batch_;
  batch.full_view = view.full_view = std::make_shared<FullView>();
  batch.end = end;
  batch.since = batch.advanced_at = context_.Now();
  batch.give_up = context_.Now() + context_.options.catch_up_timeout;
  last_full_view_ = {end, view.full_view};
  applier_.EndBatchAt(end);
  AwaitEntries(std::move(batch));
  return view;
}

ReadResult Reads::ResultOf(ReadStatus status, WallMillis time) {
  ReadResult result;
  result.status = status;
  result.leader = driver_.view().leader;
  if (status != ReadStatus::kReady) return result;
  result.state = context_.env.state_store.NewSnapshot();
  result.now = std::max(time, applier_.machine().log_time());
  result.applied_end = applier_.applied_end();
  return result;
}

void Reads::Tell(std::vector<ReadDone> readers, const ReadResult& result) {
  readers_ -= readers.size();
  for (ReadDone& done : readers) done(result);
}

void Reads::Forget(const Batch& batch) {
  for (const RequestId id : batch.asked) static_cast<void>(questions_.Take(id));
  if (batch.end) early_batches_.erase({*batch.end, batch.number});
}

void Reads::End(Batch&& batch, ReadStatus status) {
  Forget(batch);
  const ReadResult result = ResultOf(status, batch.time);
  if (batch.full_view) {
    batch.full_view->result_ = result;
    Tell(std::move(batch.full_view->waiting_), result);
    Tell(std::move(batch.full_view->redirectable_), result);
  }
  Tell(std::move(batch.readers), result);
  Tell(std::move(batch.early_readers), result);
}

void Reads::FailAll(ReadStatus status) {
  End(std::exchange(arriving_, {}), status);
  for (Batch& batch : batches_.Drain()) End(std::move(batch), status);
}

void Reads::SetBarred(bool barred) {
  barred_ = barred;
  if (barred) FailAll(ReadStatus::kNoLeader);
}

void Reads::Stop() { FailAll(ReadStatus::kStopped); }

}  // namespace metasrv::node
