#pragma once

#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "backup/archive/log_object.h"
#include "backup/restore/row_cache.h"
#include "sm/machine.h"

namespace metasrv::restore {

using archive::TimedEntry;

// The state that a replay builds, in a store of its own. All calls block; memory does not grow with the state.
class ScratchState {
 public:
  // Runs the store's completions: those that are ready, and more until `is_done` holds.
  using Wait = std::function<void(const std::function<bool()>& is_done)>;
  using OnApplied = std::function<void(const TimedEntry& entry, const sm::Applied& applied)>;

  // `store` is empty, and outlives this.
  ScratchState(sm::Store& store, Wait wait) : store_(store), wait_(std::move(wait)) {}

  // False after a disk error, as Apply. Requires: machine() has not been called.
  [[nodiscard]] bool Write(sm::WriteBatch batch);
  // `commands` are empty or as in ParsedLog. Requires: the entries follow the last applied one.
  [[nodiscard]] bool Apply(std::span<const TimedEntry> entries, const OnApplied& on_applied,
                           std::span<pb::Command* const> commands = {});

  // Caches `rows` for the next entries, and leaves the previous ones in their place. From now on store() lacks changes
  // until WriteBack. Requires: `rows` were read from a snapshot of store() that is newer than the previous call.
  [[nodiscard]] bool Cache(PrefetchedRows& rows) { return WriteIfAny(cache_.Advance(rows)); }
  [[nodiscard]] bool WriteBack() { return WriteIfAny(cache_.TakeDirty()); }

  [[nodiscard]] const sm::Store& store() const { return store_; }
  [[nodiscard]] const sm::Machine& machine();

 private:
  [[nodiscard]] std::optional<std::vector<sm::Applied>> ApplySome(std::span<const TimedEntry> entries,
                                                                  std::span<pb::Command* const> commands);
  [[nodiscard]] std::optional<sm::Machine::Draft> DraftFromStore(std::span<const sm::LogEntry> entries);
  [[nodiscard]] bool WriteIfAny(sm::WriteBatch batch) { return batch.changes.empty() || Write(std::move(batch)); }
  [[nodiscard]] bool Await(const std::function<void(std::move_only_function<void(bool)>)>& begin);
  [[nodiscard]] bool MakeRoom();

  sm::Store& store_;
  const Wait wait_;
  RowCache cache_{store_};
  std::optional<sm::Machine> machine_;
};

}  // namespace metasrv::restore
