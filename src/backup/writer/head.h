#pragma once

#include <optional>

#include "backup/archive/bucket.h"
#include "backup/archive/log_listing.h"

namespace metasrv::archive {

// Where the newest history of a cluster ends.
struct Head {
  HistoryId history;
  std::optional<Mark> log_end;
  std::optional<Mark> first_full;
  std::optional<Mark> last_full;

  // The entry after which the log goes on. None: the history has no complete object.
  [[nodiscard]] std::optional<Mark> tail() const { return log_end ? log_end : first_full; }
};

// None when the cluster has no history. `known`: an earlier result, which makes this take five calls. Blocks.
[[nodiscard]] io::Result<std::optional<Head>> ListHead(io::ObjectStore& store, ClusterId cluster,
                                                       const std::optional<Head>& known);

// The history of `cluster` whose tail is furthest; of equals the newest. None when no history has a tail. Blocks.
[[nodiscard]] io::Result<std::optional<Head>> FindFurthest(io::ObjectStore& store, ClusterId cluster);

// An encrypted history that is the newest one of its cluster, if the archive has one. Blocks.
[[nodiscard]] io::Result<std::optional<HistoryId>> FindEncrypted(io::ObjectStore& store);

}  // namespace metasrv::archive
