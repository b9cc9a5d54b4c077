#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/real/state/cleanup.h"
#include "io/real/state/state_layers.h"
#include "io/real/state/state_views.h"
#include "io/real/state/table_files.h"
#include "sm/store.h"

namespace metasrv::io {

// A batch in a table of its own, which any thread may build.
struct PreparedRows {
  std::shared_ptr<RowTable> table;
  std::size_t tombstones = 0;
};

// The present state: the table that takes writes, the sealed ones before it, and the engine. The last sealed table
// stays although its changes are in the engine: what was written lately is read again soon.
// Used by one thread; views by any.
class StateRows {
 public:
  StateRows(std::size_t table_bytes, std::shared_ptr<const FrozenRows> base, std::shared_ptr<StateViews> views,
            Cleanup cleanup);

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const { return layers_->Get(key, version_); }
  [[nodiscard]] std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(std::string_view key) const {
    return layers_->TryGet(key, version_);
  }
  [[nodiscard]] std::shared_ptr<const sm::Snapshot> View() const;
  [[nodiscard]] Generation generation() const { return layers_->base->generation(); }

  void Write(sm::WriteBatch batch);
  // The same in constant time: their table takes the writes from now on. Requires: !has_changes().
  void Write(PreparedRows rows);
  // Thread-safe.
  [[nodiscard]] static PreparedRows Prepare(sm::WriteBatch batch, std::size_t table_bytes, const Cleanup& cleanup);
  [[nodiscard]] bool has_changes() const { return taken_ != version_; }
  // Enough was written since TakeChanges: a start after a crash would have to do it again.
  [[nodiscard]] bool is_due() const { return is_full() || UntakenBytes() >= table_bytes_ / 4; }
  // A table's worth of changes is not durable.
  [[nodiscard]] bool is_backlogged() const { return flushing_bytes_ + UntakenBytes() >= table_bytes_; }
  // The tables have enough tombstones to slow a scan.
  [[nodiscard]] bool has_many_tombstones() const;

  // What was written since the last call, to be made durable. Seals the table when it is full.
  [[nodiscard]] NewChanges TakeChanges();
  // The same, but all present tables are dropped once the changes are durable.
  [[nodiscard]] NewChanges TakeChangesAndEvict();
  // Changes up to `version` are in the engine, which is `base` now.
  void OnDurable(RowTable::Version version, const std::shared_ptr<const FrozenRows>& base);

  // Takes the changes that must be in the engine before the files of a bulk write.
  [[nodiscard]] NewChanges BeginBulk();
  // Shows the bulk write. `base` has it, and no later change. Requires: OnDurable was called for those of BeginBulk.
  void EndBulk(const std::shared_ptr<const FrozenRows>& base);

  // Shows another generation, and drops a bulk write that has begun. Requires: !has_changes().
  void SwitchTo(std::shared_ptr<const FrozenRows> base);

 private:
  struct SealedTable {
    std::shared_ptr<const RowTable> rows;
    RowTable::Version last = 0;
    std::size_t tombstones = 0;
  };
  struct Flushing {
    RowTable::Version upto = 0;
    std::size_t bytes = 0;
  };

  [[nodiscard]] bool is_full() const { return newest_->bytes() >= table_bytes_; }
  [[nodiscard]] std::size_t UntakenBytes() const { return newest_->bytes() - std::min(newest_->bytes(), taken_bytes_); }
  // Begins a table that is laid out for `bytes`. Requires: !has_changes().
  void Seal(std::size_t bytes) { Seal({cleanup_.Share(std::make_unique<RowTable>(bytes))}); }
  void Seal(PreparedRows next);
  void Stack(std::shared_ptr<const FrozenRows> base);

  const std::size_t table_bytes_;
  const std::shared_ptr<StateViews> views_;
  const Cleanup cleanup_;
  std::shared_ptr<RowTable> newest_;
  std::size_t newest_tombstones_ = 0;
  std::vector<SealedTable> sealed_;  // the newest first
  RowTable::Version version_ = 0;    // of the last batch ...
  RowTable::Version taken_ = 0;      // ... of the last one that was taken ...
  RowTable::Version durable_ = 0;    // ... and that is in the engine
  RowTable::Version evicted_ = 0;    // tables up to here go as soon as they are durable
  // Set between BeginBulk and EndBulk: the last version before the bulk write, which has the next one.
  std::optional<RowTable::Version> before_bulk_;
  std::size_t taken_bytes_ = 0;  // of the newest table, when changes were taken
  std::deque<Flushing> flushing_;
  std::size_t flushing_bytes_ = 0;
  std::shared_ptr<const StateLayers> layers_;
};

}  // namespace metasrv::io
