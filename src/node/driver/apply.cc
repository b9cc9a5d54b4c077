// Applying committed entries: on the loop while that takes little and needs no disk, otherwise on the apply thread
// (decision 0041). Consensus hands out nothing more meanwhile. A large entry is drafted while it is being replicated.
#include <algorithm>
#include <atomic>
#include <iterator>
#include <list>
#include <utility>

#include "node/driver/raft_driver.h"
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

struct RaftDriver::Batch {
  std::vector<Entry> entries;
  std::size_t bytes = 0;                        // of their commands
  std::list<pb::StoredMembership> memberships;  // with `entries`, what `log_entries` points into
  std::vector<sm::LogEntry> log_entries;
  Instant start;
  std::optional<sm::Machine::Draft> draft;
  std::atomic<bool> cancelled = false;
  bool has_large_entry = false;
  bool is_drafted = false;  // by the apply thread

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

// Consensus may give out entries before it knows that the state is busy.
void RaftDriver::Apply(std::vector<Entry> entries) {
  for (Entry& entry : entries) unapplied_.push_back(AsApplied(std::move(entry), import_point_));
  if (aside_) return;
  ApplyWaiting();
  if (aside_) Feed(StateBusy{true});
}

void RaftDriver::ApplyWaiting() {
  while (!unapplied_.empty() && !aside_ && !stopped_) {
    if (ResumeAhead()) return;
    const std::shared_ptr<Batch> batch = TakeBatch();
    if (context_.env.state_store.IsBacklogged()) return AwaitFlush(batch);
    TryOnLoop(*batch);
    batch->draft ? Report(*batch) : ApplyAside(batch);
  }
}

// A draft changes nothing until it is adopted, so its entry need not be committed.
void RaftDriver::DraftAhead() {
  const Log& log = raft_.log();
  const LogIndex next = applied_end();
  if (ahead_ && log.IdAt(next) != ahead_->entries.front().id) DropAhead();
  if (ahead_ || aside_ || next >= log.end() || next < log.cached_begin() || !IsLarge(log.At(next))) return;
  if (installing_ || raft_.quarantined() || context_.env.state_store.IsBacklogged()) return;
  ahead_ = std::make_shared<Batch>();
  ahead_->start = context_.Now();
  const Entry& entry = log.At(next);
  ahead_->Add(AsApplied(entry, import_point_), listener_.IsAwaited(entry.id), context_.options.reply_bytes_max);
  BeginDraft(ahead_);
}

// False if the next committed entry is not the one that was drafted.
bool RaftDriver::ResumeAhead() {
  if (ahead_ && ahead_->entries.front().id != unapplied_.front().id) DropAhead();
  if (!ahead_) return false;
  unapplied_.pop_front();
  aside_ = std::exchange(ahead_, nullptr);
  if (aside_->is_drafted) context_.env.loop.Post(context_.lifetime.Guard([this, batch = aside_] { OnDrafted(batch); }));
  return true;
}

void RaftDriver::DropAhead() {
  if (ahead_) std::exchange(ahead_, nullptr)->cancelled = true;
}

std::optional<LogIndex> RaftDriver::applying_end() const {
  if (!aside_) return std::nullopt;
  return aside_->entries.back().id.index.Next();
}

void RaftDriver::EndBatchAt(LogIndex end) { batch_ends_.insert(end); }

// One turn may feed many inputs, so the budget is refilled in a later one: when half of it is spent.
void RaftDriver::TryOnLoop(Batch& batch) {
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
std::shared_ptr<RaftDriver::Batch> RaftDriver::TakeBatch() {
  const NodeOptions& options = context_.options;
  std::uint64_t count = std::min<std::uint64_t>(unapplied_.size(), knobs.apply_batch_entries);
  if (const std::uint64_t interval = options.checkpoint_interval; interval > 0) {
    count = std::min(count, interval - unapplied_.front().id.index.value() % interval);
  }
  const LogIndex begin = unapplied_.front().id.index;
  batch_ends_.erase(batch_ends_.begin(), batch_ends_.upper_bound(begin));
  if (!batch_ends_.empty()) count = std::min(count, batch_ends_.begin()->value() - begin.value());
  auto batch = std::make_shared<Batch>();
  batch->start = context_.Now();
  batch->entries.reserve(count);
  batch->log_entries.reserve(count);
  do {
    const bool is_awaited = listener_.IsAwaited(unapplied_.front().id);
    batch->Add(std::move(unapplied_.front()), is_awaited, options.reply_bytes_max);
    unapplied_.pop_front();
  } while (batch->entries.size() < count && !batch->has_large_entry &&
           batch->bytes < options.batch_work.bytes / kCommandShare);
  return batch;
}

// Backpressure: the entries wait in the log, not as rows in memory.
void RaftDriver::AwaitFlush(const std::shared_ptr<Batch>& batch) {
  aside_ = batch;
  context_.env.state_store.Flush(context_.lifetime.Guard([this, batch](bool ok) {
    if (!ok) return Fail({ExitReason::kStateFailed, "state store: a flush failed"});
    if (aside_ == batch) ApplyAside(batch);
  }));
}

void RaftDriver::ApplyAside(const std::shared_ptr<Batch>& batch) {
  aside_ = batch;
  BeginDraft(batch);
}

void RaftDriver::BeginDraft(const std::shared_ptr<Batch>& batch) {
  batch->draft = machine_.Begin();
  const sm::WorkLimit limit = context_.options.batch_work;
  context_.env.aside.Run([batch, limit] { batch->draft->Apply(batch->log_entries, limit, batch->cancelled); },
                         context_.lifetime.Guard([this, batch] { OnDrafted(batch); }));
}

void RaftDriver::OnDrafted(const std::shared_ptr<Batch>& batch) {
  batch->is_drafted = true;
  if (aside_ != batch) return;
  if (raft_.quarantined()) return DropUnapplied();
  if (!batch->draft->needs_commit()) return FinishAside();
  batch->draft->Commit(context_.lifetime.Guard([this, batch](bool ok) {
    if (!ok) return Fail({ExitReason::kStateFailed, "state store: a write failed"});
    if (aside_ != batch) return;
    if (!raft_.quarantined()) return FinishAside();
    // The rows are in the store, but a reply that comes from a wrong state must not reach a client.
    static_cast<void>(machine_.Adopt(*std::move(batch->draft)));
    DropUnapplied();
  }));
}

void RaftDriver::FinishAside() {
  running_ = true;  // what the listener feeds comes behind all of this
  Report(*std::exchange(aside_, nullptr));
  ApplyWaiting();
  running_ = false;
  Feed(StateBusy{aside_ != nullptr});
}

void RaftDriver::DropUnapplied() {
  unapplied_.clear();
  DropAhead();
  if (!aside_) return;
  std::exchange(aside_, nullptr)->cancelled = true;
  Feed(StateBusy{false});
}

// Entries that the draft had no room for wait again.
void RaftDriver::Report(Batch& batch) {
  if (auto scratch = batch.draft->TakeScratch()) context_.Discard(std::move(scratch));
  const bool is_large = batch.has_large_entry || batch.draft->needs_commit();
  auto applied = machine_.Adopt(*std::move(batch.draft));
  if (!applied) return Fail({ExitReason::kStateFailed, "state store: a write failed"});
  const auto rest = std::span(batch.entries).subspan(applied->size());
  unapplied_.insert(unapplied_.begin(), rest.begin(), rest.end());
  context_.Measure(Stage::kApply, batch.start);
  DraftAhead();  // the apply thread works while the loop answers
  context_.Emit({TraceKind::kApplied, applied_end().value(), 0, {}});
  if (raft_.leads()) Feed(StateApplied{applied_end()});
  for (std::size_t i = 0; i < applied->size() && !stopped_; ++i) {
    if ((*applied)[i].unreadable) context_.Warn(DescribeUnreadable(batch.entries[i]));
    listener_.OnApplied(batch.entries[i], (*applied)[i]);
  }
  if (!stopped_) listener_.OnBatchApplied();
  if (is_large) context_.Discard(*std::move(applied));
}

}  // namespace metasrv::node
