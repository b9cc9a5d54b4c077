#pragma once

#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "archive/log_object.h"
#include "backup/import/row_loader.h"
#include "restore/row_cache.h"
#include "sm/machine.h"

namespace metasrv::restore {

using archive::TimedEntry;

// The state that a replay builds, in a store of its own. All calls block; memory does not grow with the state.
class ScratchState {
 public:
  using Wait = backup::RowLoader::Wait;
  using OnApplied = std::function<void(const TimedEntry& entry, const sm::Applied& applied)>;

  // `store` must outlive this object. It is empty, or already holds the base state.
  ScratchState(sm::Store& store, Wait wait) : store_(store), wait_(std::move(wait)) {}

  // Writes rows of the base state. Returns false after a disk error. Requires: machine() has not been called.
  [[nodiscard]] bool Write(sm::WriteBatch batch);
  // The same for sorted rows, which store() has from the next Write on. Requires: no Write has preceded it.
  [[nodiscard]] bool WriteSorted(const sm::RowBatch& batch) { return loader_.Add(batch); }
  // Applies `entries`, and returns false after a disk error. `commands` is empty, or holds the parsed commands as
  // ParsedLog does. Requires: the entries follow the last applied entry.
  [[nodiscard]] bool Apply(std::span<const TimedEntry> entries, const OnApplied& on_applied,
                           std::span<pb::Command* const> commands = {});

  // Caches `rows` for the next entries, and leaves the previously cached rows in `rows`. From then on, store() lacks
  // the cached changes until WriteBack. Requires: `rows` was read from a snapshot of store() taken after the previous
  // call.
  [[nodiscard]] bool Cache(PrefetchedRows& rows) { return WriteIfAny(cache_.Advance(rows)); }
  [[nodiscard]] bool WriteBack() { return WriteIfAny(cache_.TakeDirty()); }

  [[nodiscard]] const sm::Store& store() const { return store_; }
  [[nodiscard]] const sm::Machine& machine();

 private:
  [[nodiscard]] std::optional<std::vector<sm::Applied>> ApplySome(std::span<const TimedEntry> entries,
                                                                  std::span<pb::Command* const> commands);
  [[nodiscard]] std::optional<sm::Machine::Draft> ApplyWithoutCache(std::span<const sm::LogEntry> entries);
  [[nodiscard]] bool WriteIfAny(sm::WriteBatch batch) { return batch.changes.empty() || Write(std::move(batch)); }
  [[nodiscard]] bool Await(const std::function<void(std::move_only_function<void(bool)>)>& begin);
  // Waits for a flush if the store has a write backlog. Returns false after a disk error.
  [[nodiscard]] bool FlushIfBacklogged();

  sm::Store& store_;
  const Wait wait_;
  backup::RowLoader loader_{store_, wait_};
  RowCache cache_{store_};
  std::optional<sm::Machine> machine_;
};

}  // namespace metasrv::restore
