#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "backup/archive/bucket.h"

// The planner of every deletion in an archive: retention, merges and `backup prune` (decision 0048). It gives up what
// can be restored only after it has read back the object that takes its place. Every function blocks.
namespace metasrv::archive {

struct Deletion {
  // Full backups come first, so that an interruption leaves none without the log that follows it.
  std::vector<std::string> names;
  std::uint64_t bytes = 0;
  bool has_more = false;
  std::optional<Mark> kept;       // the full backup with which the history then begins
  std::optional<HistoryId> ends;  // they are the last objects of this history
};

// Fails unless the backup is sound.
using ReadBack = std::function<io::Result<void>(const FullBackup& full)>;
// Verifies the checksums of both objects. Errors: also kIncompatible without the key.
[[nodiscard]] io::Result<void> CheckChecksums(const Bucket& bucket, const FullBackup& full);

struct Cut {
  HistoryId history;
  std::optional<Mark> kept;        // none: the whole history goes
  std::vector<FullBackup> proofs;  // one of them must be sound if a complete backup goes; the last is read first
  bool restores_writes = true;     // false: the backups are of an empty store, and need no proof
};

// Up to `count_max` objects that no restore from `cut.kept` on needs. Errors: also that no proof is sound.
[[nodiscard]] io::Result<Deletion> PlanCut(io::ObjectStore& store, const Cut& cut, const ReadBack& read_back,
                                           std::size_t count_max = SIZE_MAX);

// The same before the last sound one of a history's `fulls` that is not later than `cutoff`.
[[nodiscard]] io::Result<Deletion> PlanExpiry(io::ObjectStore& store, std::span<const FullBackup> fulls,
                                              WallMillis cutoff, const ReadBack& read_back,
                                              std::size_t count_max = SIZE_MAX);

// `sources`, whose entries `merged` has; nothing if that is lost.
[[nodiscard]] io::Result<Deletion> PlanMerge(const Bucket& bucket, const LogObject& merged,
                                             std::span<const LogObject> sources);

[[nodiscard]] io::Result<void> Delete(io::ObjectStore& store, const Deletion& deletion,
                                      const std::function<void()>& on_deleted = {});

}  // namespace metasrv::archive
