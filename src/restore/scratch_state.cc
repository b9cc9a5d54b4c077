#include "restore/scratch_state.h"

#include <algorithm>
#include <atomic>
#include <deque>
#include <utility>

#include "backup/format/record.h"
#include "restore/knobs.h"
#include "restore/parsed_log.h"

namespace metasrv::restore {
namespace {

sm::WorkLimit BatchWork() { return {.rows = knobs.batch_rows, .bytes = std::size_t{16} << 20U}; }

}  // namespace

bool ScratchState::Write(sm::WriteBatch batch) {
  return loader_.Finish() && FlushIfBacklogged() && store_.Write(std::move(batch));
}

const sm::Machine& ScratchState::machine() {
  if (!machine_) machine_.emplace(store_);
  return *machine_;
}

bool ScratchState::Apply(std::span<const TimedEntry> entries, const OnApplied& on_applied,
                         std::span<pb::Command* const> commands) {
  while (!entries.empty()) {
    if (!FlushIfBacklogged()) return false;
    const auto applied = ApplySome(entries.first(std::min(entries.size(), knobs.batch_entries)), commands);
    if (!applied) return false;
    for (std::size_t i = 0; on_applied && i < applied->size(); ++i) on_applied(entries[i], (*applied)[i]);
    entries = entries.subspan(applied->size());
    if (!commands.empty()) commands = commands.subspan(applied->size());
  }
  return true;
}

std::optional<std::vector<sm::Applied>> ScratchState::ApplySome(std::span<const TimedEntry> entries,
                                                                std::span<pb::Command* const> commands) {
  if (!commands.empty()) cache_.Warm(KeysNamedBy(commands.first(entries.size())));
  std::deque<meta::Membership> memberships;
  std::vector<sm::LogEntry> log;
  log.reserve(entries.size());
  for (const auto& [entry, time] : entries) {
    sm::LogEntry& added = log.emplace_back();
    added.id = entry.id;
    added.is_awaited = false;
    if (entry.kind == EntryKind::kNormal) added.command = *entry.payload;
    if (!commands.empty()) added.parsed = commands[log.size() - 1];
    if (entry.kind == EntryKind::kMembership) {
      added.membership = &memberships.emplace_back(backup::ToProto(*entry.membership));
    }
  }
  sm::WorkLimit budget = BatchWork();
  std::optional<sm::Machine::Draft> pending = machine().TryDraft(cache_, log, budget);
  if (!pending) pending = ApplyWithoutCache(log);
  if (!pending) return std::nullopt;
  cache_.Absorb(pending->changes());
  return machine_->Adopt(*std::move(pending));
}

// The slow path, which bypasses the cache. It serves entries that scan dirty rows or exceed the work limit.
std::optional<sm::Machine::Draft> ScratchState::ApplyWithoutCache(std::span<const sm::LogEntry> entries) {
  if (!WriteBack()) return std::nullopt;
  const std::atomic<bool> never_cancelled = false;
  sm::Machine::Draft pending = machine_->Begin();
  pending.Apply(entries, BatchWork(), never_cancelled);
  if (!pending.needs_commit()) return pending;
  cache_.Invalidate();
  if (!Await([&](auto done) { pending.Commit(std::move(done)); })) return std::nullopt;
  return pending;
}

bool ScratchState::Await(const std::function<void(std::move_only_function<void(bool)>)>& begin) {
  std::optional<bool> result;
  begin([&result](bool ok) { result = ok; });
  wait_([&result] { return result.has_value(); });
  return result.value_or(false);
}

bool ScratchState::FlushIfBacklogged() {
  wait_([] { return true; });
  return !store_.IsBacklogged() || Await([this](auto done) { store_.Flush(std::move(done)); });
}

}  // namespace metasrv::restore
