#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "archive/cipher.h"
#include "archive/names.h"
#include "io/object_store.h"

namespace metasrv::archive {

// Where an archive is, and the key to it. `store` outlives every copy.
struct Bucket {
  io::ObjectStore& store;
  std::optional<Key> key;

  [[nodiscard]] std::optional<std::uint32_t> key_id() const { return key ? std::optional(key->id()) : std::nullopt; }
};

// Visits the objects under `prefix` whose names are greater than `after`, in order, while `visit` returns true.
[[nodiscard]] io::Result<void> VisitObjects(io::ObjectStore& store, const std::string& prefix, std::string after,
                                            const std::function<bool(const io::ObjectInfo&)>& visit);

// One call to the store for each.
[[nodiscard]] io::Result<std::vector<ClusterId>> ListClusters(io::ObjectStore& store);

// The histories of `cluster` whose names are greater than `after`, oldest first. One call to the store for each.
[[nodiscard]] io::Result<std::vector<HistoryId>> ListHistories(io::ObjectStore& store, ClusterId cluster,
                                                               const std::optional<HistoryId>& after = std::nullopt);

// The full backups among `objects`, which are in order, that have both of their objects.
[[nodiscard]] std::vector<FullBackup> CompleteFullBackups(const std::vector<io::ObjectInfo>& objects);

// The objects of the history's full backups.
[[nodiscard]] io::Result<std::vector<io::ObjectInfo>> ListFullFolder(io::ObjectStore& store, const HistoryId& history);

// The error for an object whose content is wrong.
[[nodiscard]] std::unexpected<io::Error> Corrupt(const std::string& name, const std::string& cause);

}  // namespace metasrv::archive
