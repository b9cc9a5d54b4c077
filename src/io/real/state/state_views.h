#pragma once

#include <cstddef>
#include <expected>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "io/real/state/shared_chunks.h"
#include "io/real/state/state_layers.h"

namespace metasrv::io {

class StateView;

// The views of one store that still read row tables. Thread-safe.
//
// A view begins in the middle of a table. Once the changes up to there are in the engine, a snapshot of that shows the
// same rows: the view is rebased onto it and releases its tables. So idle clients keep no tables, however many they
// are.
class StateViews {
 public:
  // The versions in (after, before) that views wait for, ascending and distinct.
  [[nodiscard]] std::vector<RowTable::Version> Between(RowTable::Version after, RowTable::Version before) const;
  // `base` is the state at `version`. Rebases the views that wait for it, and older ones whose own base is enough.
  void Rebase(RowTable::Version version, const std::shared_ptr<const FrozenRows>& base);

 private:
  friend class StateView;

  mutable std::mutex mutex_;
  std::list<StateView*> waiting_;  // by ascending version
  SharedChunks chunks_;
};

// The state after one batch. Outlives the store.
class StateView final : public sm::Snapshot, public std::enable_shared_from_this<StateView> {
 public:
  // What lets a view release its tables.
  struct Need {
    RowTable::Version version = 0;  // a base that is the state at this version
    bool is_met = false;            // its own base is one
    std::size_t kept_tables = 0;    // the newest tables, which have the view's changes behind that version
  };

  // Requires: called by the thread that writes to the first table of `layers`; `need.version` never decreases.
  StateView(std::shared_ptr<StateViews> views, std::shared_ptr<const StateLayers> layers, RowTable::Version version,
            Need need);
  ~StateView() override;
  StateView(const StateView&) = delete;
  StateView& operator=(const StateView&) = delete;

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override;
  [[nodiscard]] std::expected<std::optional<std::string>, sm::WouldBlock> TryGet(std::string_view key) const override;
  void GetMany(std::span<const std::string> keys, const RowVisitor& visit) const override;
  // An iterator copies rows in chunks: while it waits, perhaps for a slow client, it keeps only the view.
  [[nodiscard]] std::unique_ptr<sm::Iterator> Scan(std::string_view lower, std::string_view upper) const override;
  [[nodiscard]] std::unique_ptr<sm::Iterator> TryScan(std::string_view lower, std::string_view upper) const override;

 private:
  friend class StateViews;
  class ChunkIterator;

  // A write overwrites rows that no Hold keeps. A reader has a copy of both members until it has copied its rows, since
  // another thread may rebase the view meanwhile.
  struct HeldLayers {
    std::shared_ptr<const StateLayers> layers;
    std::shared_ptr<const RowTable::Hold> hold;  // of the first table: the others take no writes
  };

  [[nodiscard]] HeldLayers held() const;
  void Rebase(std::shared_ptr<const FrozenRows> base);

  const std::shared_ptr<StateViews> views_;
  const RowTable::Version version_;
  const Need need_;
  mutable std::mutex mutex_;  // of `held_`
  HeldLayers held_;
  std::optional<std::list<StateView*>::iterator> place_;  // among the waiting ones; guarded by their mutex
};

}  // namespace metasrv::io
