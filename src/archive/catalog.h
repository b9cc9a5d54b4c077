#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "archive/log_listing.h"
#include "archive/names.h"
#include "io/object_store.h"

namespace metasrv::archive {

// A range of one history in which every point can be restored.
struct Interval {
  std::vector<FullBackup> fulls;  // ascending; the first one begins the interval
  std::vector<LogObject> logs;    // ascending; each object contains the entry that follows the previous object
  Mark to;                        // the last restorable point

  [[nodiscard]] const HistoryId& history() const { return fulls.front().history; }
  [[nodiscard]] const Mark& from() const { return fulls.front().at; }

  // Appends the log objects of `listed` that continue the interval without a gap.
  void Extend(const ListedLogs& listed);
  // Adds a full backup. Requires: the interval reaches `full`, and `full` follows the interval's other full backups.
  void Add(const FullBackup& full);
};

// The last entry of a log object, and the time of the object's upload by the store's clock.
struct Upload {
  Mark last;
  WallMillis stored_at;
  bool is_merged = false;  // a merged object, which represents all uploads since the previous element
};

// What a listing shows of one history: its restorable intervals and its totals.
struct History {
  HistoryId id;
  // Ascending. The list is empty if the first full backup is incomplete, and has several elements if log objects are
  // missing.
  std::vector<Interval> intervals;
  std::optional<Mark> log_end;   // the end of the newest log object, even if no interval reaches it
  std::optional<Mark> full_end;  // the point of the newest full backup, even if that backup is incomplete
  std::vector<Upload> uploads;   // ascending; empty if the store reports no upload times
  std::uint64_t objects = 0;     // the number of objects from the first full backup on
  std::uint64_t bytes = 0;       // the total size of those objects
  std::uint64_t seq_max = 0;     // the greatest seq in the name of any object of the history
};

// The contents of an archive, derived from the names of its objects. Restores, `databend-metactl` and the leader's
// checks plan from it.
struct Catalog {
  std::vector<History> histories;            // by cluster, and oldest first
  std::map<ClusterId, Origin> origins;       // how each cluster began; release b26aab3 stores no origins
  std::vector<Replacement> replacements{};   // the restores in place
  std::uint64_t foreign_objects = 0;         // listed objects whose names this version does not recognize
  bool has_cluster_without_history = false;  // a cluster's folder has objects, but no history

  // Returns false only if the archive provably holds no write. An incomplete history counts as data.
  [[nodiscard]] bool HoldsData() const;
  // Returns the greatest seq in the name of any object.
  [[nodiscard]] std::uint64_t SeqMax() const;
};

struct ReadCatalogOptions {
  std::function<void(std::uint64_t)> on_progress = {};  // receives the number of objects listed so far
  // If this returns true for a cluster, only the log after the newest full backup of each of its histories is listed.
  // Such a history then has at most one interval, which may hide gaps before that backup.
  std::function<bool(ClusterId)> needs_only_end = {};
};

// Lists a whole archive, which needs no encryption key. After an error, the caller must assume nothing about the
// archive's contents.
[[nodiscard]] io::Result<Catalog> ReadCatalog(io::ObjectStore& store, const ReadCatalogOptions& options = {});

// Returns `interval`, extended in both directions across the key changes that left no gap in the log, as far as
// `bucket` has the keys.
[[nodiscard]] io::Result<Interval> JoinAcrossKeys(const Bucket& bucket, const Catalog& catalog,
                                                  const Interval& interval);

// The point to restore: the last entry that is not later than `time`, or the entry `index`. If neither is set, the
// target is the end of the archive.
struct Target {
  std::optional<WallMillis> time = std::nullopt;
  std::optional<LogIndex> index = std::nullopt;
  std::optional<std::uint32_t> history = std::nullopt;  // the tag of the history to restore; nullopt allows any
  std::optional<ClusterId> cluster = std::nullopt;      // a running cluster in whose ancestry the point must lie
};

// Returns the end of the newest log object of `history` if no interval reaches it because an earlier object is missing.
[[nodiscard]] std::optional<Mark> UnreachableEnd(const History& history);

// Returns true if the store's timestamp of the last upload is well before the time of its entries, or well after `now`.
[[nodiscard]] bool HasClockSkew(const History& history, WallMillis now);

// Returns the newest point of `history`, even if that point cannot be restored.
[[nodiscard]] Mark NewestPoint(const History& history);

// Returns the intervals that `target` may refer to. Several results mean that conflicting histories contain the target,
// and the operator must choose one. The pointers refer into `catalog`.
[[nodiscard]] std::vector<const Interval*> FindIntervals(const Catalog& catalog, const Target& target);

// The objects that a replay reads to reach `target`.
struct Plan {
  FullBackup base;
  std::vector<LogObject> logs;
  std::vector<FullBackup> checkpoints;  // later full backups, whose state hashes the replay must reproduce
  Target target;
};

// Returns the full backups from which a replay can reach `target`, newest first. Requires: `interval` contains
// `target`.
[[nodiscard]] std::vector<FullBackup> BasesFor(const Interval& interval, const Target& target);
// Plans the replay from `base` to `target`. Requires: BasesFor has returned `base`.
[[nodiscard]] Plan PlanFrom(const Interval& interval, const FullBackup& base, const Target& target);

}  // namespace metasrv::archive
