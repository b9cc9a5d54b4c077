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

#include "sm/store.h"
#include "stores/state/cleanup.h"
#include "stores/state/state_layers.h"
#include "stores/state/state_views.h"
#include "stores/state/table_files.h"

namespace metasrv::stores {

// A write batch as a row table of its own, which any thread may build.
struct PreparedRows {
  std::shared_ptr<RowTable> table;
  std::size_t tombstones = 0;

  // Requires: `table` is set. A later change of a key wins.
  void Add(sm::WriteBatch batch);
};

// The current rows of the state store, in three layers: the row table that takes writes, the older sealed (read-only)
// tables, and an engine snapshot. The newest sealed table is kept even after its flush, because recently written rows
// are soon read again. Used by one thread; its views may be used by any thread.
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
  // Applies a prepared batch in constant time: its table takes the writes from now on. Requires: !has_changes().
  void Write(PreparedRows rows);
  [[nodiscard]] bool has_changes() const { return taken_ != version_; }
  // Returns whether enough was written since TakeChanges to flush, which bounds the replay after a crash.
  [[nodiscard]] bool is_flush_due() const { return is_full() || UntakenBytes() >= table_bytes_ / 4; }
  // Returns whether at least a table's worth of changes is not durable yet.
  [[nodiscard]] bool is_backlogged() const { return flushing_bytes_ + UntakenBytes() >= table_bytes_; }
  // Returns whether the tables have enough tombstones to slow a scan.
  [[nodiscard]] bool has_many_tombstones() const;

  // Returns the changes since the last call, which the caller must flush. Seals the table if it is full.
  [[nodiscard]] NewChanges TakeChanges();
  // Like TakeChanges, but all current tables are dropped once the changes are durable.
  [[nodiscard]] NewChanges TakeChangesAndEvict();
  // Reports that the changes up to `version` are durable. `base` is an engine snapshot that contains them.
  void OnDurable(RowTable::Version version, const std::shared_ptr<const FrozenRows>& base);

  // Starts a bulk write. Returns the changes that must reach the engine before the bulk write's files.
  [[nodiscard]] NewChanges BeginBulk();
  // Makes the bulk write visible. `base` contains it, and no later change. Requires: OnDurable was called for the
  // changes that BeginBulk returned.
  void EndBulk(const std::shared_ptr<const FrozenRows>& base);

  // Switches to the generation of `base`, and abandons a bulk write in progress. Requires: !has_changes().
  void SwitchTo(std::shared_ptr<const FrozenRows> base);

 private:
  struct SealedTable {
    std::shared_ptr<const RowTable> rows;
    RowTable::Version last = 0;  // the newest version in the table
    std::size_t tombstones = 0;
  };
  struct Flushing {
    RowTable::Version upto = 0;
    std::size_t bytes = 0;
  };

  [[nodiscard]] bool is_full() const { return newest_->bytes() >= table_bytes_; }
  [[nodiscard]] std::size_t UntakenBytes() const { return newest_->bytes() - std::min(newest_->bytes(), taken_bytes_); }
  // Seals the newest table, and starts one that is sized for `bytes`. Requires: !has_changes().
  void Seal(std::size_t bytes) { Seal({cleanup_.Share(std::make_unique<RowTable>(bytes))}); }
  void Seal(PreparedRows next);
  void RebuildLayers(std::shared_ptr<const FrozenRows> base);

  const std::size_t table_bytes_;
  const std::shared_ptr<StateViews> views_;
  const Cleanup cleanup_;
  std::shared_ptr<RowTable> newest_;
  std::size_t newest_tombstones_ = 0;
  std::vector<SealedTable> sealed_;  // the newest first
  RowTable::Version version_ = 0;    // the version of the last batch
  RowTable::Version taken_ = 0;      // the last version that TakeChanges has returned
  RowTable::Version durable_ = 0;    // the last version that is durable in the engine
  RowTable::Version evicted_ = 0;    // tables up to this version are dropped as soon as they are durable
  // The last version before the bulk write, which itself gets the next version. Set only between BeginBulk and EndBulk.
  std::optional<RowTable::Version> before_bulk_;
  std::size_t taken_bytes_ = 0;    // the size of the newest table at the last TakeChanges
  std::deque<Flushing> flushing_;  // changes that were taken and are not durable yet
  std::size_t flushing_bytes_ = 0;
  std::shared_ptr<const StateLayers> layers_;
};

}  // namespace metasrv::stores
