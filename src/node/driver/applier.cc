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

// Commands take this share of the bytes of a batch, which leaves room for the records that they replace.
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
  std::size_t bytes = 0;                        // of their commands
  std::list<pb::StoredMembership> memberships;  // with `entries`, what `log_entries` points into
  std::vector<sm::LogEntry> log_entries;
  Instant start;
  std::optional<sm::Machine::Draft> draft;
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
    if (is_drafting_ahead() && batch_->entries.front().id == waiting_.front().id) return ResumeAhead();
    Cancel();
    std::shared_ptr<Batch> batch = TakeBatch();
    if (context_.env.state_store.IsBacklogged()) {
      Enter(State::kAwaitingFlush, std::move(batch));
      return AwaitFlush();
    }
    TryOnLoop(*batch);
    if (!batch->draft) {
      Enter(State::kDrafting, std::move(batch));
      return BeginDraft();
    }
    Adopt(*batch);
  }
}

// A draft changes nothing until it is adopted, so its entry need not be committed.
void Applier::DraftAhead() {
  const Log& log = raft_.log();
  const LogIndex next = applied_end();
  if (is_drafting_ahead() && log.IdAt(next) != batch_->entries.front().id) Cancel();
  if (state_ != State::kIdle || next >= log.end() || next < log.cached_begin() || !IsLarge(log.At(next))) return;
  if (raft_.quarantined() || context_.env.state_store.IsBacklogged()) return;
  Enter(State::kDraftingAhead, std::make_shared<Batch>());
  batch_->start = context_.Now();
  const Entry& entry = log.At(next);
  batch_->Add(AsApplied(entry, import_point_), owner_.IsAwaited(entry.id), context_.options.reply_bytes_max);
  BeginDraft();
}

void Applier::ResumeAhead() {
  waiting_.pop_front();
  if (std::exchange(state_, State::kDrafting) == State::kDraftedAhead) {
    context_.env.loop.Post(context_.lifetime.Guard([this, batch = batch_] { OnDrafted(batch); }));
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

std::optional<LogIndex> Applier::applying_end() const {
  if (!is_busy()) return std::nullopt;
  return batch_->entries.back().id.index.Next();
}

// One turn may feed many inputs, so the budget is refilled in a later one: when half of it is spent.
void Applier::TryOnLoop(Batch& batch) {
  if (batch.has_large_entry || batch.bytes >= std::min(context_.options.apply_aside_bytes, loop_budget_.bytes)) return;
  const sm::WorkLimit& full = context_.options.loop_work;
  const auto is_low = [&] { return 2 * loop_budget_.rows < full.rows || 2 * loop_budget_.bytes < full.bytes; };
  const bool was_low = is_low();
  loop_budget_.bytes -= batch.bytes;
  batch.draft = machine_.TryDraft(batch.log_entries, loop_budget_);
  if (was_low || !is_low()) return;
  context_.env.loop.Post(context_.lifetime.Guard([this] { loop_budget_ = context_.options.loop_work; }));
}

// A batch ends at a checkpoint, so that the state hash of that index is there to be read. It ends with a large entry,
// whose client can then prepare its next request while the other entries are applied.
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

// Backpressure: the entries wait in the log, not as rows in memory.
void Applier::AwaitFlush() {
  context_.env.state_store.Flush(context_.lifetime.Guard([this, batch = batch_](bool ok) {
    if (!ok) return owner_.Fail({ExitReason::kStateFailed, "state store: a flush failed"});
    if (batch != batch_) return;
    state_ = State::kDrafting;
    BeginDraft();
  }));
}

void Applier::BeginDraft() {
  batch_->draft = machine_.Begin();
  const sm::WorkLimit limit = context_.options.batch_work;
  context_.env.aside.Run([batch = batch_, limit] { batch->draft->Apply(batch->log_entries, limit, batch->cancelled); },
                         context_.lifetime.Guard([this, batch = batch_] { OnDrafted(batch); }));
}

void Applier::OnDrafted(const std::shared_ptr<Batch>& batch) {
  if (batch != batch_) return;
  if (state_ == State::kDraftingAhead) {
    state_ = State::kDraftedAhead;
  } else if (raft_.quarantined() || !batch->draft->needs_commit()) {
    owner_.Resume([this] { Finish(); });
  } else {
    state_ = State::kCommitting;
    batch->draft->Commit(context_.lifetime.Guard([this, batch](bool ok) {
      if (!ok) return owner_.Fail({ExitReason::kStateFailed, "state store: a write failed"});
      if (batch == batch_) owner_.Resume([this] { Finish(); });
    }));
  }
}

// A reply that comes from a corrupt state must not reach a client, even if its rows are in the store.
void Applier::Finish() {
  const std::shared_ptr<Batch> batch = batch_;
  if (raft_.quarantined()) {
    if (state_ == State::kCommitting) static_cast<void>(machine_.Adopt(*std::move(batch->draft)));
    return Drop();
  }
  Enter(State::kIdle, nullptr);
  Adopt(*batch);
  ApplyWaiting();
}

// Entries that did not fit into the draft wait again.
void Applier::Adopt(Batch& batch) {
  if (auto scratch = batch.draft->TakeScratch()) context_.Discard(std::move(scratch));
  const bool is_large = batch.has_large_entry || batch.draft->needs_commit();
  auto applied = machine_.Adopt(*std::move(batch.draft));
  if (!applied) return owner_.Fail({ExitReason::kStateFailed, "state store: a write failed"});
  const auto rest = std::span(batch.entries).subspan(applied->size());
  waiting_.insert(waiting_.begin(), rest.begin(), rest.end());
  context_.Measure(Stage::kApply, batch.start);
  DraftAhead();  // the apply thread works while the loop answers
  context_.Emit({TraceKind::kApplied, applied_end().value(), 0, {}});
  for (std::size_t i = 0; i < applied->size(); ++i) {
    if ((*applied)[i].unreadable) context_.Warn(DescribeUnreadable(batch.entries[i]));
  }
  owner_.OnApplied(std::span(batch.entries).first(applied->size()), *applied);
  if (is_large) context_.Discard(*std::move(applied));
}

}  // namespace metasrv::node
