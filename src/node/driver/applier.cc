#include "node/driver/applier.h"

#include <algorithm>
#include <atomic>
#include <iterator>
#include <list>
#include <utility>

#include "node/driver/import_point.h"
#include "node/knobs.h"
#include "node/wire.h"
#include "sm/knobs.h"

namespace metasrv::node {
namespace {

// Commands may fill only 1/kCommandShare of a batch's byte limit. The rest is left for the records that they replace.
constexpr std::size_t kCommandShare = 4;

bool IsLarge(const Entry& entry) {
  return entry.kind == EntryKind::kNormal && entry.payload->size() >= knobs.large_entry_bytes;
}

std::string DescribeUnreadable(const Entry& entry) {
  return "log entry " + ToString(entry.id) + " holds a command that can not be read, of " +
         std::to_string(entry.payload->size()) + " bytes; every node skips it, and a backup shows it as a blank entry";
}

}  // namespace

struct Applier::Batch {
  std::vector<Entry> entries;
  std::size_t bytes = 0;                        // the total size of the commands
  std::list<pb::StoredMembership> memberships;  // `log_entries` points into this list and into `entries`
  std::vector<sm::LogEntry> log_entries;
  Instant start;
  std::optional<sm::Machine::Draft> pending;  // the result of the execution, until it is adopted
  std::atomic<bool> cancelled = false;
  bool has_large_entry = false;

  void Add(Entry entry, bool is_awaited, std::uint64_t reply_bytes_max) {
    sm::LogEntry& added = log_entries.emplace_back();
    added.id = entry.id;
    added.is_awaited = is_awaited;
    added.reply_bytes_max = std::max(reply_bytes_max, sm::knobs.reply_bytes_max);
    if (entry.kind == EntryKind::kNormal) added.command = *entry.payload;
    if (entry.kind == EntryKind::kMembership) {
      const auto& stored = memberships.emplace_back(ToStored({entry.id, entry.id, *entry.membership}));
      added.membership = &stored.membership();
      added.identity = &stored.identity();
    }
    bytes += added.command.size();
    has_large_entry |= IsLarge(entry);
    entries.push_back(std::move(entry));
  }
};

Applier::Applier(Context& context, const Raft& raft, std::optional<LogId> import_point, Owner& owner)
    : context_(context), raft_(raft), import_point_(import_point), owner_(owner), machine_(context.env.state_store) {}

void Applier::Apply(std::vector<Entry> entries) {
  for (Entry& entry : entries) waiting_.push_back(AsApplied(std::move(entry), import_point_));
  ApplyWaiting();
}

void Applier::ApplyWaiting() {
  while (!waiting_.empty() && !is_busy()) {
    if (is_speculating() && batch_->entries.front().id == waiting_.front().id) return ConfirmSpeculation();
    Cancel();
    std::shared_ptr<Batch> batch = TakeBatch();
    if (context_.env.state_store.IsBacklogged()) {
      Enter(State::kAwaitingFlush, std::move(batch));
      return AwaitFlush();
    }
    TryOnLoop(*batch);
    if (!batch->pending) {
      Enter(State::kExecuting, std::move(batch));
      return BeginExecution();
    }
    Adopt(*batch);
  }
}

// A pending result changes nothing until it is adopted, so the entry need not be committed yet.
void Applier::Speculate() {
  const Log& log = raft_.log();
  const LogIndex next = applied_end();
  if (is_speculating() && log.IdAt(next) != batch_->entries.front().id) Cancel();
  if (state_ != State::kIdle || next >= log.end() || next < log.cached_begin() || !IsLarge(log.At(next))) return;
  if (raft_.quarantined() || context_.env.state_store.IsBacklogged()) return;
  Enter(State::kSpeculating, std::make_shared<Batch>());
  batch_->start = context_.Now();
  const Entry& entry = log.At(next);
  batch_->Add(AsApplied(entry, import_point_), owner_.IsAwaited(entry.id), context_.options.reply_bytes_max);
  BeginExecution();
}

// The speculatively executed entry is now committed. If its execution has already ended, the batch is finished in a
// later turn.
void Applier::ConfirmSpeculation() {
  waiting_.pop_front();
  const bool has_executed = state_ == State::kSpeculated;
  state_ = State::kExecuting;
  if (has_executed) {
    context_.env.loop.Post(context_.lifetime.Guard([this, batch = batch_] { OnExecuted(batch); }));
  }
}

void Applier::Enter(State state, std::shared_ptr<Batch> batch) {
  state_ = state;
  batch_ = std::move(batch);
}

void Applier::Cancel() {
  if (batch_) batch_->cancelled = true;
  Enter(State::kIdle, nullptr);
}

void Applier::Drop() {
  waiting_.clear();
  Cancel();
}

Duration Applier::DiskWait() const {
  const bool waits = state_ == State::kAwaitingFlush || state_ == State::kCommitting;
  return waits ? context_.Now() - disk_wait_since_ : Duration();
}

std::optional<LogIndex> Applier::applying_end() const {
  if (!is_busy()) return std::nullopt;
  return batch_->entries.back().id.index.Next();
}

// Executes `batch` on the event loop if it fits into the loop's budget. One turn of the loop may feed many inputs, so
// the budget is refilled only in a later turn, by a task that is posted when half of it is spent.
void Applier::TryOnLoop(Batch& batch) {
  if (batch.has_large_entry || batch.bytes >= std::min(context_.options.apply_aside_bytes, loop_budget_.bytes)) return;
  const sm::WorkLimit& full = context_.options.loop_work;
  const auto is_low = [&] { return 2 * loop_budget_.rows < full.rows || 2 * loop_budget_.bytes < full.bytes; };
  const bool was_low = is_low();
  loop_budget_.bytes -= batch.bytes;
  batch.pending = machine_.TryDraft(batch.log_entries, loop_budget_);
  if (was_low || !is_low()) return;
  context_.env.loop.Post(context_.lifetime.Guard([this] { loop_budget_ = context_.options.loop_work; }));
}

// A batch ends at a checkpoint, so that the state hash at that index can be read. It also ends after a large entry, so
// that this entry's client can prepare its next request while the following entries are applied.
std::shared_ptr<Applier::Batch> Applier::TakeBatch() {
  const NodeOptions& options = context_.options;
  std::uint64_t count = std::min<std::uint64_t>(waiting_.size(), knobs.apply_batch_entries);
  if (const std::uint64_t interval = options.checkpoint_interval; interval > 0) {
    count = std::min(count, interval - waiting_.front().id.index.value() % interval);
  }
  const LogIndex begin = waiting_.front().id.index;
  batch_ends_.erase(batch_ends_.begin(), batch_ends_.upper_bound(begin));
  if (!batch_ends_.empty()) count = std::min(count, batch_ends_.begin()->value() - begin.value());
  auto batch = std::make_shared<Batch>();
  batch->start = context_.Now();
  batch->entries.reserve(count);
  batch->log_entries.reserve(count);
  do {
    const bool is_awaited = owner_.IsAwaited(waiting_.front().id);
    batch->Add(std::move(waiting_.front()), is_awaited, options.reply_bytes_max);
    waiting_.pop_front();
  } while (batch->entries.size() < count && !batch->has_large_entry &&
           batch->bytes < options.batch_work.bytes / kCommandShare);
  return batch;
}

// Applies backpressure: until the store has flushed, entries wait in the log instead of becoming rows in memory.
void Applier::AwaitFlush() {
  disk_wait_since_ = context_.Now();
  context_.env.state_store.Flush(context_.lifetime.Guard([this, batch = batch_](bool ok) {
    if (!ok) return owner_.Fail({ExitReason::kStateFailed, "state store: a flush failed"});
    if (batch != batch_) return;
    state_ = State::kExecuting;
    BeginExecution();
  }));
}

void Applier::BeginExecution() {
  batch_->pending = machine_.Begin();
  const sm::WorkLimit limit = context_.options.batch_work;
  context_.env.aside.Run(
      [batch = batch_, limit] { batch->pending->Apply(batch->log_entries, limit, batch->cancelled); },
      context_.lifetime.Guard([this, batch = batch_] { OnExecuted(batch); }));
}

void Applier::OnExecuted(const std::shared_ptr<Batch>& batch) {
  if (batch != batch_) return;
  if (state_ == State::kSpeculating) {
    state_ = State::kSpeculated;
  } else if (raft_.quarantined() || !batch->pending->needs_commit()) {
    owner_.Resume([this] { Finish(); });
  } else {
    state_ = State::kCommitting;
    disk_wait_since_ = context_.Now();
    batch->pending->Commit(context_.lifetime.Guard([this, batch](bool ok) {
      if (!ok) return owner_.Fail({ExitReason::kStateFailed, "state store: a write failed"});
      if (batch == batch_) owner_.Resume([this] { Finish(); });
    }));
  }
}

// A quarantined node drops the batch, because a reply computed from a corrupt state must not reach a client, even if
// the batch's rows are already in the store.
void Applier::Finish() {
  const std::shared_ptr<Batch> batch = batch_;
  if (raft_.quarantined()) {
    if (state_ == State::kCommitting) static_cast<void>(machine_.Adopt(*std::move(batch->pending)));
    return Drop();
  }
  Enter(State::kIdle, nullptr);
  Adopt(*batch);
  ApplyWaiting();
}

// Makes the batch's result the current state. Entries that exceeded the batch's work limit return to the queue.
void Applier::Adopt(Batch& batch) {
  if (auto scratch = batch.pending->TakeScratch()) context_.Discard(std::move(scratch));
  const bool is_large = batch.has_large_entry || batch.pending->needs_commit();
  auto applied = machine_.Adopt(*std::move(batch.pending));
  if (!applied) return owner_.Fail({ExitReason::kStateFailed, "state store: a write failed"});
  const auto rest = std::span(batch.entries).subspan(applied->size());
  waiting_.insert(waiting_.begin(), rest.begin(), rest.end());
  context_.Measure(Stage::kApply, batch.start);
  Speculate();  // keeps the apply thread busy while the loop answers the clients
  context_.Emit({TraceKind::kApplied, applied_end().value(), 0, {}});
  for (std::size_t i = 0; i < applied->size(); ++i) {
    if ((*applied)[i].unreadable) context_.Warn(DescribeUnreadable(batch.entries[i]));
  }
  owner_.OnApplied(std::span(batch.entries).first(applied->size()), *applied);
  if (is_large) context_.Discard(*std::move(applied));
}

}  // namespace metasrv::node
