#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "archive/cipher.h"
#include "archive/names.h"
#include "io/object_store.h"

namespace metasrv::archive {

// The object store that holds an archive, with the archive's encryption keys. The archiver and every reader access the
// archive through it. `store` must outlive every copy of this struct.
struct Bucket {
  io::ObjectStore& store;
  std::optional<Key> key;           // the key with which a writer encrypts
  std::vector<Key> more_keys{};     // further keys with which a reader decrypts other histories
  bool allows_unencrypted = false;  // lets a reader that has keys also accept an unencrypted history

  [[nodiscard]] std::optional<std::uint32_t> key_id() const { return key ? std::optional(key->id()) : std::nullopt; }
  // Returns the key that decrypts `history`, or null if the history is not encrypted or no key matches.
  [[nodiscard]] const Key* KeyOf(const HistoryId& history) const;
};

using OnObject = std::function<void(const io::ObjectInfo&)>;

// Visits the objects under `prefix` whose names are greater than `after`, in order, while `visit` returns true.
[[nodiscard]] io::Result<void> VisitObjects(io::ObjectStore& store, const std::string& prefix, std::string after,
                                            const std::function<bool(const io::ObjectInfo&)>& visit);

// Lists the clusters of the archive, with one request to the store per cluster. `on_other` receives the objects that
// are in no cluster's folder.
[[nodiscard]] io::Result<std::vector<ClusterId>> ListClusters(io::ObjectStore& store, const OnObject& on_other = {});

// Lists the histories of `cluster` whose names are greater than `after`, oldest first, with one request to the store
// per history. `on_other` receives the cluster's objects that are in no history's folder.
[[nodiscard]] io::Result<std::vector<HistoryId>> ListHistories(io::ObjectStore& store, ClusterId cluster,
                                                               const std::optional<HistoryId>& after = std::nullopt,
                                                               const OnObject& on_other = {});

// Returns the full backup that `object` belongs to, or nullopt if it is another kind of object.
[[nodiscard]] std::optional<FullBackup> OwningFullBackup(const io::ObjectInfo& object);

// Returns the full backups that have both of their objects in `objects`. Requires: `objects` is sorted by name.
[[nodiscard]] std::vector<FullBackup> CompleteFullBackups(const std::vector<io::ObjectInfo>& objects);

// Lists the objects of the history's full backups, including those of incomplete backups.
[[nodiscard]] io::Result<std::vector<io::ObjectInfo>> ListFullFolder(io::ObjectStore& store, const HistoryId& history);

// Returns the kCorrupt error for the object `name`.
[[nodiscard]] std::unexpected<io::Error> Corrupt(const std::string& name, const std::string& cause);
// Returns true if `error` means that the object is missing or corrupt, and false if the store itself has failed.
[[nodiscard]] bool IsLost(const io::Error& error);

}  // namespace metasrv::archive
