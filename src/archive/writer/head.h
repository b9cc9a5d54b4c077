#pragma once

#include <optional>

#include "archive/bucket.h"
#include "archive/log_listing.h"

namespace metasrv::archive {

// Where the newest history of a cluster ends.
struct Head {
  HistoryId history;
  std::optional<Mark> log_end;
  std::optional<Mark> first_full;
  std::optional<Mark> last_full;

  // Returns the entry after which the next log object begins, or nullopt if the history has neither a log object nor a
  // complete full backup.
  [[nodiscard]] std::optional<Mark> tail() const { return log_end ? log_end : first_full; }
};

// Returns the head of the cluster's newest history, or nullopt if the cluster has no history. Passing an earlier result
// as `known` reduces the listing to five requests. Blocks.
[[nodiscard]] io::Result<std::optional<Head>> ListHead(io::ObjectStore& store, ClusterId cluster,
                                                       const std::optional<Head>& known);

// Returns the history of `cluster` with the highest tail index, and the newest such history in a tie. Returns nullopt
// if no history has a tail. Blocks.
[[nodiscard]] io::Result<std::optional<Head>> FindFurthest(io::ObjectStore& store, ClusterId cluster);

// Returns an encrypted history that is the newest history of its cluster, if the archive has one. Blocks.
[[nodiscard]] io::Result<std::optional<HistoryId>> FindEncrypted(io::ObjectStore& store);

}  // namespace metasrv::archive
