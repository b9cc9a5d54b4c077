// Applying committed entries: on the loop, or beside it when they are large. Consensus hands out nothing more
// meanwhile.
#include <algorithm>
#include <utility>

#include "common/mutant.h"
#include "node/pump.h"
#include "node/wire.h"

namespace metasrv::node {
namespace {

// The state machine's form of committed entries; views into them and into `memberships`.
std::vector<sm::LogEntry> ToLogEntries(std::span<const Entry> entries, const PumpListener& listener,
                                       std::deque<pb::StoredMembership>& memberships) {
  std::vector<sm::LogEntry> out;
  out.reserve(entries.size());
  for (const Entry& entry : entries) {
    sm::LogEntry& added = out.emplace_back();
    added.id = entry.id;
    added.is_awaited = listener.IsAwaited(entry.id);
    if (entry.kind == EntryKind::kNormal) added.command = *entry.payload;
    if (entry.kind != EntryKind::kMembership) continue;
    const auto& stored = memberships.emplace_back(ToStored({entry.id, entry.id, *entry.membership}));
    added.membership = &stored.membership();
    added.identity = &stored.identity();
  }
  return out;
}

bool IsLarge(std::span<const Entry> entries, std::size_t bytes_min) {
  std::size_t bytes = 0;
  for (const Entry& entry : entries) {
    if (entry.kind == EntryKind::kNormal) bytes += entry.payload->size();
  }
  return bytes >= bytes_min;
}

}  // namespace

struct Pump::AsideWork {
  std::vector<Entry> entries;
  std::deque<pb::StoredMembership> memberships;
  std::vector<sm::LogEntry> log_entries;
  sm::Machine::Draft draft;
  Instant start;
};

// A batch ends at a checkpoint, so that the state hash of that index is there to be read.
void Pump::Apply(std::vector<Entry> entries) {
  // Consensus gave them out before it knew.
  if (aside_) return static_cast<void>(std::ranges::move(entries, std::back_inserter(unapplied_)));
  const std::uint64_t interval = context_.options.checkpoint_interval;
  std::span<const Entry> rest(entries);
  while (!rest.empty() && !stopped_) {
    std::size_t count = rest.size();
    if (interval > 0) count = std::min<std::size_t>(count, interval - rest.front().id.index.value() % interval);
    const std::span<const Entry> piece = rest.first(count);
    rest = rest.subspan(count);
    if (context_.env.aside == nullptr || !IsLarge(piece, context_.options.apply_aside_bytes)) {
      ApplyHere(piece);
      continue;
    }
    unapplied_.assign(rest.begin(), rest.end());
    return ApplyAside({piece.begin(), piece.end()});
  }
}

void Pump::ApplyHere(std::span<const Entry> entries) {
  std::deque<pb::StoredMembership> memberships;
  const Instant start = context_.Now();
  Report(entries, machine_.Apply(ToLogEntries(entries, listener_, memberships)), start);
}

void Pump::ApplyAside(std::vector<Entry> entries) {
  aside_ = std::make_shared<AsideWork>(AsideWork{std::move(entries), {}, {}, machine_.Begin(), context_.Now()});
  aside_->log_entries = ToLogEntries(aside_->entries, listener_, aside_->memberships);
  context_.env.aside->Run([work = aside_] { work->draft.Apply(work->log_entries); },
                          context_.lifetime.Guard([this, work = aside_] { OnAppliedAside(work); }));
  Feed(StateBusy{true});
}

void Pump::OnAppliedAside(const std::shared_ptr<AsideWork>& work) {
  if (stopped_ || aside_ != work) return;
  if (raft_.quarantined()) return DropUnapplied();
  running_ = true;  // what the listener feeds comes behind all of this
  aside_.reset();
  Report(work->entries, machine_.Adopt(std::move(work->draft)), work->start);
  if (!stopped_) Apply(std::exchange(unapplied_, {}));
  running_ = false;
  Feed(StateBusy{aside_ != nullptr});
}

void Pump::DropUnapplied() {
  unapplied_.clear();
  if (std::exchange(aside_, nullptr) && !MutantOn(Mutant::kS15)) Feed(StateBusy{false});
}

void Pump::Report(std::span<const Entry> entries, std::optional<std::vector<sm::Applied>> applied, Instant start) {
  if (!applied) return Fail({ExitReason::kStateFailed, "state store: a write failed"});
  context_.Measure(Stage::kApply, start);
  context_.Emit({TraceKind::kApplied, applied_end().value(), 0, {}});
  for (std::size_t i = 0; i < entries.size() && !stopped_; ++i) listener_.OnApplied(entries[i], (*applied)[i]);
  if (!stopped_) listener_.OnBatchApplied();
}

}  // namespace metasrv::node
