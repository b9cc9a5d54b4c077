#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "backup/archive/log_listing.h"
#include "backup/archive/names.h"
#include "io/object_store.h"

namespace metasrv::archive {

// A range of one history in which every point can be restored.
struct Interval {
  std::vector<FullBackup> fulls;  // ascending; the first one begins the interval
  std::vector<LogObject> logs;    // ascending; each has the entry after the previous one's last
  Mark to;

  [[nodiscard]] const HistoryId& history() const { return fulls.front().history; }
  [[nodiscard]] const Mark& from() const { return fulls.front().at; }

  // Adds those of `listed` that continue it.
  void Extend(const ListedLogs& listed);
  // Requires: it reaches `full`, which follows its other ones.
  void Add(const FullBackup& full);
};

// A log object, and the store's time of its upload.
struct Upload {
  Mark last;
  WallMillis stored_at;
  bool is_merged = false;  // it stands for all uploads since the previous one
};

struct History {
  HistoryId id;
  // Ascending. None: its first full backup is not complete. More than one: log objects are missing.
  std::vector<Interval> intervals;
  std::optional<Mark> log_end;   // of its newest log object, also if no interval reaches that
  std::optional<Mark> full_end;  // of the newest object of a full backup, also of an incomplete one
  std::vector<Upload> uploads;   // ascending; empty if the store tells no times
  std::uint64_t objects = 0;     // from the first full backup on
  std::uint64_t bytes = 0;
  std::uint64_t seq_max = 0;  // that any of its objects records
};

// What an archive holds, from the names of its objects.
struct Catalog {
  std::vector<History> histories;       // by cluster, and oldest first
  std::map<ClusterId, Origin> origins;  // release b26aab3 stores none
  std::uint64_t foreign_objects = 0;    // that the listing has met, and whose names this version does not know
  bool has_bare_cluster = false;        // a cluster's folder has objects, but no history

  // False only if the archive is proven to hold no write. What is incomplete counts as data.
  [[nodiscard]] bool HoldsData() const;
};

struct SurveyOptions {
  std::function<void(std::uint64_t)> on_progress = {};  // is told the number of objects so far
  // For the histories of these clusters, lists only the log after the newest full backup. Each then has at most one
  // interval, which may hide gaps before that backup.
  std::function<bool(ClusterId)> needs_only_end = {};
};

// The survey of a whole archive, for the nodes and the tools. After an error its content is unknown. Needs no key.
[[nodiscard]] io::Result<Catalog> ReadCatalog(io::ObjectStore& store, const SurveyOptions& options = {});

// `interval`, continued in both directions across the changes of the key that have cost no entry, as far as `bucket`
// has the keys.
[[nodiscard]] io::Result<Interval> JoinAcrossKeys(const Bucket& bucket, const Catalog& catalog,
                                                  const Interval& interval);

// The point to restore: the last entry that is not later than `time`, the entry `index`, or with neither the end.
struct Target {
  std::optional<WallMillis> time = std::nullopt;
  std::optional<LogIndex> index = std::nullopt;
  std::optional<std::uint32_t> history = std::nullopt;  // its tag; none: any
  std::optional<ClusterId> cluster = std::nullopt;      // a running one, whose past is meant
};

// The newest log object of `history` if no interval reaches it, because an earlier object is missing.
[[nodiscard]] std::optional<Mark> UnreachableEnd(const History& history);

// Whether the store's time of the last upload is well before that of its entries, or well after `now`.
[[nodiscard]] bool HasClockSkew(const History& history, WallMillis now);

// The newest point of `history`, also if it cannot be restored.
[[nodiscard]] Mark NewestPoint(const History& history);

// The intervals that may be meant by `target`. More than one: histories that disagree hold it, and the operator must
// choose. The result points into `catalog`.
[[nodiscard]] std::vector<const Interval*> FindIntervals(const Catalog& catalog, const Target& target);

// What a replay reads.
struct Plan {
  FullBackup base;
  std::vector<LogObject> logs;
  std::vector<FullBackup> checkpoints;  // later full backups, whose state hashes the replay must arrive at
  Target target;
};

// The full backups from which `target` can be reached, newest first. Requires: `interval` holds `target`.
[[nodiscard]] std::vector<FullBackup> BasesFor(const Interval& interval, const Target& target);
// Requires: `base` is one of those.
[[nodiscard]] Plan PlanFrom(const Interval& interval, const FullBackup& base, const Target& target);

// The seq with which a cluster that is restored from this archive continues. It is beyond all that a lost history can
// have used, unless that has used more than 10^12 after its last archived entry. It is a round number, so that it stays
// the same for all nodes of a restore while the old cluster still writes. None: it would overflow.
[[nodiscard]] std::optional<std::uint64_t> SeqAfterRestore(const Catalog& catalog);
// The same for a source that has used no seq above `seq_max`.
[[nodiscard]] std::optional<std::uint64_t> SeqAfterRestore(std::uint64_t seq_max);
// Whether that function may have given `seq`.
[[nodiscard]] bool IsSeqOfRestore(std::uint64_t seq);

}  // namespace metasrv::archive
