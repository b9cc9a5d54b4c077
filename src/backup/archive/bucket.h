#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "backup/archive/cipher.h"
#include "backup/archive/names.h"
#include "io/object_store.h"

namespace metasrv::archive {

// Where an archive is, and the keys to it. `store` outlives every copy.
struct Bucket {
  io::ObjectStore& store;
  std::optional<Key> key;           // a writer's
  std::vector<Key> more_keys{};     // a reader's, for other histories
  bool allows_unencrypted = false;  // a reader with keys also takes a history in plain text

  [[nodiscard]] std::optional<std::uint32_t> key_id() const { return key ? std::optional(key->id()) : std::nullopt; }
  // Null: the history is not encrypted, or no key fits.
  [[nodiscard]] const Key* KeyOf(const HistoryId& history) const;
};

using OnObject = std::function<void(const io::ObjectInfo&)>;

// Visits the objects under `prefix` whose names are greater than `after`, in order, while `visit` returns true.
[[nodiscard]] io::Result<void> VisitObjects(io::ObjectStore& store, const std::string& prefix, std::string after,
                                            const std::function<bool(const io::ObjectInfo&)>& visit);

// One call to the store for each. `on_other` gets the objects outside these folders.
[[nodiscard]] io::Result<std::vector<ClusterId>> ListClusters(io::ObjectStore& store, const OnObject& on_other = {});

// The histories of `cluster` whose names are greater than `after`, oldest first; otherwise as above.
[[nodiscard]] io::Result<std::vector<HistoryId>> ListHistories(io::ObjectStore& store, ClusterId cluster,
                                                               const std::optional<HistoryId>& after = std::nullopt,
                                                               const OnObject& on_other = {});

// The full backup that the object is a part of.
[[nodiscard]] std::optional<FullBackup> FullOf(const io::ObjectInfo& object);

// The full backups among `objects`, which are in order, that have both of their objects.
[[nodiscard]] std::vector<FullBackup> CompleteFullBackups(const std::vector<io::ObjectInfo>& objects);

// The objects of the history's full backups.
[[nodiscard]] io::Result<std::vector<io::ObjectInfo>> ListFullFolder(io::ObjectStore& store, const HistoryId& history);

// The error for an object whose content is wrong.
[[nodiscard]] std::unexpected<io::Error> Corrupt(const std::string& name, const std::string& cause);
// The object is absent or corrupt, and the store works.
[[nodiscard]] bool IsLost(const io::Error& error);

}  // namespace metasrv::archive
