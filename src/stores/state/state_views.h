#pragma once

#include <cstddef>
#include <expected>
#include <list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "io/mutex.h"
#include "stores/state/shared_chunks.h"
#include "stores/state/state_layers.h"

namespace metasrv::stores {

class StateView;

// Tracks the views of one store that still read row tables. Thread-safe.
//
// A new view reads the row tables at its version. Once the changes up to that version are in the engine, an engine
// snapshot shows the same rows. The view is then rebased onto that snapshot, and releases its tables. So idle clients
// keep no tables in memory, however many clients there are.
class StateViews {
 public:
  // Returns the versions in (after, before) for which views await an engine snapshot, ascending and distinct.
  [[nodiscard]] std::vector<RowTable::Version> Between(RowTable::Version after, RowTable::Version before) const;
  // `base` is the engine snapshot at `version`. Rebases the views that wait for it, and older views whose own base
  // already has their version.
  void Rebase(RowTable::Version version, const std::shared_ptr<const FrozenRows>& base);

 private:
  friend class StateView;

  mutable io::Mutex mutex_;
  std::list<StateView*> waiting_ ABSL_GUARDED_BY(mutex_);  // by ascending version
  SharedChunks chunks_;
};

// A read-only snapshot of the state after one batch. It may outlive the store.
class StateView final : public sm::Snapshot, public std::enable_shared_from_this<StateView> {
 public:
  // Describes the engine snapshot that lets a view release its row tables.
  struct RebaseTarget {
    RowTable::Version version = 0;   // the version at which the snapshot must be taken
    bool has_matching_base = false;  // the view's own base is already at that version
    std::size_t kept_tables = 0;     // how many of the newest tables the view still needs for later changes
  };

  // Requires: called by the thread that writes to the first table of `layers`; `target.version` never decreases.
  StateView(std::shared_ptr<StateViews> views, std::shared_ptr<const StateLayers> layers, RowTable::Version version,
            RebaseTarget target);
  ~StateView() override;
  StateView(const StateView&) = delete;
  StateView& operator=(const StateView&) = delete;

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override;
  [[nodiscard]] std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(std::string_view key) const override;
  void GetMany(std::span<const std::string_view> keys, const RowVisitor& visit) const override;
  // The iterator copies rows in chunks, so it pins only the view while it waits, for example for a slow client.
  [[nodiscard]] std::unique_ptr<sm::Iterator> Scan(std::string_view lower, std::string_view upper) const override;
  [[nodiscard]] std::unique_ptr<sm::Iterator> TryScan(std::string_view lower, std::string_view upper) const override;

 private:
  friend class StateViews;
  class ChunkIterator;

  // The layers, and the Hold that keeps writes from overwriting their rows. A reader keeps a copy of both until it has
  // copied its rows, because another thread may rebase the view meanwhile.
  struct HeldLayers {
    std::shared_ptr<const StateLayers> layers;
    std::shared_ptr<const RowTable::Hold> hold;  // holds only the first table, because the others are read-only
  };

  [[nodiscard]] HeldLayers held() const;
  void Rebase(std::shared_ptr<const FrozenRows> base);

  const std::shared_ptr<StateViews> views_;
  const RowTable::Version version_;
  const RebaseTarget target_;
  mutable io::Mutex mutex_;
  HeldLayers held_ ABSL_GUARDED_BY(mutex_);
  // This view's position in StateViews::waiting_. Guarded by StateViews::mutex_.
  std::optional<std::list<StateView*>::iterator> waiting_position_;
};

}  // namespace metasrv::stores
