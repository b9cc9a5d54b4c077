#pragma once

#include <rocksdb/db.h>

#include <cstddef>
#include <expected>
#include <memory>
#include <span>

#include "io/real/state/cleanup.h"
#include "io/real/state_layers.h"
#include "io/real/state_views.h"

namespace metasrv::io {

// Changes of a table with versions in (after, upto], of rows of one generation. There may be none.
struct NewChanges {
  std::unique_ptr<const RowTable::Hold> table;
  Generation generation = kFirstGeneration;
  RowTable::Version after = 0;
  RowTable::Version upto = 0;
};

// Makes changes durable as one SST file. Used by one thread.
class TableFiles {
 public:
  TableFiles(std::shared_ptr<StateDatabase> database, std::shared_ptr<StateViews> views, Cleanup cleanup);

  // Adds them, and rebases the views up to their last version. Returns the generation as it is then. Requires: all
  // earlier changes were added.
  [[nodiscard]] std::expected<std::shared_ptr<const FrozenRows>, rocksdb::Status> Add(const NewChanges& changes);
  // The generation as it is now.
  [[nodiscard]] std::shared_ptr<const FrozenRows> Freeze(Generation generation) const;

 private:
  [[nodiscard]] rocksdb::Status Ingest(const NewChanges& changes);
  [[nodiscard]] rocksdb::Status WriteInSteps(const NewChanges& changes, std::span<const RowTable::Version> versions);

  const std::shared_ptr<StateDatabase> database_;
  const std::shared_ptr<StateViews> views_;
  const Cleanup cleanup_;
};

}  // namespace metasrv::io
