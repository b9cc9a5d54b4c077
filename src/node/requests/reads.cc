#include "node/requests/reads.h"

#include <algorithm>
#include <utility>

namespace metasrv::node {
namespace {

// Pause before a question that nobody could answer is repeated.
constexpr Duration kAskAgain = Duration::Millis(50);

}  // namespace

Reads::Reads(Context& context, RaftDriver& driver)
    : context_(context),
      driver_(driver),
      batches_(context, [this](Batch batch) { GoOn(std::move(batch)); }),
      questions_(context) {}

void Reads::Add(ReadDone done) {
  const bool is_busy = readers_ >= context_.options.pending_reads_max;
  if (driver_.stopped() || barred_ || is_busy) {
    ReadResult refusal;
    refusal.status = driver_.stopped() ? ReadStatus::kStopped : barred_ ? ReadStatus::kNoLeader : ReadStatus::kBusy;
    refusal.leader = driver_.view().leader;
    return done(std::move(refusal));
  }
  ++readers_;
  arriving_.push_back(std::move(done));
  if (arriving_.size() == 1) context_.env.loop.Post(context_.lifetime.Guard([this] { AskNew(); }));
}

void Reads::AskNew() {
  if (arriving_.empty()) return;
  Batch batch;
  batch.number = ++last_batch_;
  batch.readers = std::exchange(arriving_, {});
  batch.since = context_.Now();
  batch.give_up = context_.Now() + context_.options.leader_wait;
  Ask(std::move(batch));
}

// The message to the leader, or its answer, may get lost; so the question is repeated after a while in any case.
void Reads::Ask(Batch batch) {
  const RequestId id = driver_.NextRequestId();
  batch.asked.push_back(id);
  questions_.Add(id, batch.number, Instant::Never());
  batch.go_on_at = context_.Now() + context_.options.leader_wait / 8;
  Keep(std::move(batch));
  driver_.Feed(metasrv::Read{id});
}

void Reads::Keep(Batch batch) {
  const Instant due = std::min(batch.go_on_at, batch.give_up);
  const std::uint64_t number = batch.number;
  batches_.Add(number, std::move(batch), due);
}

void Reads::GoOn(Batch batch) {
  if (context_.Now() >= batch.give_up) return End(std::move(batch), ReadStatus::kNoLeader);
  if (!batch.end) return Ask(std::move(batch));
  // Nobody else sends what is missing here, and a node that was removed is sent nothing any more.
  if (!driver_.raft().LeaderIsFresh()) return End(std::move(batch), ReadStatus::kNoLeader);
  AwaitEntries(std::move(batch));
}

void Reads::AwaitEntries(Batch batch) {
  batch.go_on_at = context_.Now() + context_.options.leader_wait;
  Keep(std::move(batch));
}

void Reads::OnReadReady(const ReadReady& ready) {
  const std::optional<std::uint64_t> number = questions_.Take(ready.id);
  if (!number) return;
  std::optional<Batch> batch = batches_.Take(*number);
  if (!batch) return;  // its time has come: it is about to ask again, or to be given up
  if (batch->end) return Keep(*std::move(batch));
  if (!ready.end) {
    batch->go_on_at = std::min(batch->go_on_at, context_.Now() + kAskAgain);
    return Keep(*std::move(batch));
  }
  batch->end = ready.end;
  context_.Measure(Stage::kConfirmRead, batch->since);
  if (driver_.applied_end() >= *ready.end) return End(*std::move(batch), ReadStatus::kReady);
  // A leader answered; from here on it is a matter of catching up.
  batch->give_up = context_.Now() + context_.options.write_timeout;
  AwaitEntries(*std::move(batch));
}

void Reads::OnView(const RaftView& view) {
  if (!view.leader) return;
  batches_.Hasten(context_.Now(), [](std::uint64_t, const Batch& batch) { return !batch.end; });
}

void Reads::OnQuiet() {
  const LogIndex applied = driver_.applied_end();
  if (std::exchange(served_end_, applied) == applied) return;
  const auto is_ready = [&](const Batch& batch, Instant) { return batch.end && *batch.end <= applied; };
  for (Batch& batch : batches_.TakeIf(is_ready)) End(std::move(batch), ReadStatus::kReady);
}

void Reads::End(Batch batch, ReadStatus status) {
  readers_ -= batch.readers.size();
  for (const RequestId id : batch.asked) static_cast<void>(questions_.Take(id));
  ReadResult result;
  result.status = status;
  result.leader = driver_.view().leader;
  if (status == ReadStatus::kReady) {
    result.state = context_.env.state_store.NewSnapshot();
    result.now = driver_.LogTime();
    result.applied_end = driver_.applied_end();
  }
  for (ReadDone& done : batch.readers) done(result);
}

void Reads::FailAll(ReadStatus status) {
  Batch arriving;
  arriving.readers = std::exchange(arriving_, {});
  End(std::move(arriving), status);
  for (Batch& batch : batches_.Drain()) End(std::move(batch), status);
}

void Reads::SetBarred(bool barred) {
  barred_ = barred;
  if (barred) FailAll(ReadStatus::kNoLeader);
}

void Reads::Stop() { FailAll(ReadStatus::kStopped); }

}  // namespace metasrv::node
