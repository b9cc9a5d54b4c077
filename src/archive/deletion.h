#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "archive/bucket.h"

// Plans every deletion in an archive: retention, merges and `backup prune` (decision 0048). A restorable object is
// deleted only after the object that replaces it has been read back. Every function blocks.
namespace metasrv::archive {

// The objects to delete, in the order of deletion.
struct Deletion {
  // Full backups come first, so that an interrupted deletion leaves no full backup without the log that follows it.
  std::vector<std::string> names;
  std::uint64_t bytes = 0;
  bool has_more = false;                   // `count_max` has cut the plan short
  std::optional<Mark> kept;                // the full backup with which the history begins after the deletion
  std::optional<HistoryId> ended_history;  // set if the deletion removes the last objects of this history
};

// Reads a full backup back from the store, and fails unless it is intact.
using ReadBack = std::function<io::Result<void>(const FullBackup& full)>;
// Verifies the checksums of both objects of `full`. Errors: also kIncompatible if the bucket lacks the key.
[[nodiscard]] io::Result<void> CheckChecksums(const Bucket& bucket, const FullBackup& full);

// A request to delete the beginning of a history, or all of it.
struct Cut {
  HistoryId history;
  std::optional<Mark> kept;  // the oldest full backup to keep; nullopt deletes the whole history
  // A complete backup is deleted only if one of these backups is intact. The last one is read first.
  std::vector<FullBackup> replacements;
  bool holds_writes = true;  // false if the backups are of an empty store, and need no replacement
};

// Plans the deletion of up to `count_max` objects that no restore from `cut.kept` on needs. Errors: those of the store;
// also fails if no backup in `cut.replacements` is intact.
[[nodiscard]] io::Result<Deletion> PlanCut(io::ObjectStore& store, const Cut& cut, const ReadBack& read_back,
                                           std::size_t count_max = SIZE_MAX);

// Plans a cut before the newest intact backup in `fulls` that is not later than `cutoff`. All `fulls` belong to one
// history.
[[nodiscard]] io::Result<Deletion> PlanExpiry(io::ObjectStore& store, std::span<const FullBackup> fulls,
                                              WallMillis cutoff, const ReadBack& read_back,
                                              std::size_t count_max = SIZE_MAX);

// Plans the deletion of `sources`, whose entries `merged` contains. The plan is empty if `merged` is missing or
// corrupt.
[[nodiscard]] io::Result<Deletion> PlanMerge(const Bucket& bucket, const LogObject& merged,
                                             std::span<const LogObject> sources);

[[nodiscard]] io::Result<void> Delete(io::ObjectStore& store, const Deletion& deletion,
                                      const std::function<void()>& on_deleted = {});

}  // namespace metasrv::archive
