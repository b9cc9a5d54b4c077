#pragma once

#include <cstddef>
#include <memory>
#include <span>

#include "io/real/state/cleanup.h"
#include "io/real/state/state_layers.h"
#include "io/real/state/state_views.h"

namespace metasrv::io {

// Changes of a table with versions in (after, upto], of rows of one generation. There may be none.
struct NewChanges {
  std::unique_ptr<const RowTable::Hold> table;
  Generation generation = kFirstGeneration;
  RowTable::Version after = 0;
  RowTable::Version upto = 0;
};

// Makes changes durable as one sorted file. Used by one thread.
class TableFiles {
 public:
  // `engine` outlives this.
  TableFiles(StateEngine& engine, std::shared_ptr<StateViews> views, Cleanup cleanup);

  // Adds them, and rebases the views up to their last version. Returns the generation as it is then. Requires: all
  // earlier changes were added.
  [[nodiscard]] Result<std::shared_ptr<const FrozenRows>> Add(const NewChanges& changes);
  // The generation as it is now.
  [[nodiscard]] std::shared_ptr<const FrozenRows> Freeze(Generation generation) const;

 private:
  [[nodiscard]] Result<void> Ingest(const NewChanges& changes);
  [[nodiscard]] Result<void> WriteInSteps(const NewChanges& changes, std::span<const RowTable::Version> versions);

  StateEngine& engine_;
  const std::shared_ptr<StateViews> views_;
  const Cleanup cleanup_;
};

}  // namespace metasrv::io
