#pragma once

#include <cstddef>
#include <memory>
#include <span>

#include "stores/state/cleanup.h"
#include "stores/state/state_layers.h"
#include "stores/state/state_views.h"

namespace metasrv::stores {

// The changes of one flush: those in `table` with versions in (after, upto], all of one generation. There may be none.
struct NewChanges {
  std::unique_ptr<const RowTable::Hold> table;
  Generation generation = kFirstGeneration;
  RowTable::Version after = 0;
  RowTable::Version upto = 0;
};

// Flushes the changes of a row table to the engine, normally as one sorted file. Used by one thread.
class TableFiles {
 public:
  // `engine` must outlive this object.
  TableFiles(StateEngine& engine, std::shared_ptr<StateViews> views, Cleanup cleanup);

  // Makes `changes` durable, and rebases the views up to their last version. Returns an engine snapshot that contains
  // them. Requires: all earlier changes were added.
  [[nodiscard]] io::Result<std::shared_ptr<const FrozenRows>> Add(const NewChanges& changes);
  // Returns an engine snapshot of `generation`, which the cleanup thread destroys.
  [[nodiscard]] std::shared_ptr<const FrozenRows> Freeze(Generation generation) const;

 private:
  [[nodiscard]] io::Result<void> Ingest(const NewChanges& changes);
  [[nodiscard]] io::Result<void> WriteInSteps(const NewChanges& changes, std::span<const RowTable::Version> versions);

  StateEngine& engine_;
  const std::shared_ptr<StateViews> views_;
  const Cleanup cleanup_;
};

}  // namespace metasrv::stores
