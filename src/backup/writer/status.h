#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "backup/archive/lineage.h"

namespace metasrv::archive {

// Where the archive as a whole differs from what the cluster promises.
struct Shortfalls {
  std::optional<LeftBehind> left_behind;
  bool is_shared = false;                 // that history still grows, so another cluster runs on this archive
  std::optional<Instant> points_lost_at;  // when the newest loss within the retention period was found
  bool blocks_self_restore = false;
  bool has_clock_skew = false;
};

// What one node knows of the archive. A follower's knowledge is up to ArchiverOptions::survey_interval old.
struct ArchiveStatus {
  bool is_writer = false;               // this node leads, and uploads
  std::optional<HistoryId> history;     // the newest one of this cluster
  std::optional<Mark> end;              // of that history's log
  std::optional<WallMillis> full_time;  // of its newest full backup; none: the history cannot be restored yet
  Shortfalls shortfalls;                // only the writer knows
  std::optional<Mark> restorable;       // likewise: the newest point that its checks vouch for
  bool is_full_running = false;
  bool is_full_ordered = false;  // by an operator, and not yet written and read back
  Duration lag;                  // for how long an applied command has waited to be restorable; 0: none waits
  std::string error;             // of the last attempt; empty: it succeeded
  // Since this process started:
  std::uint64_t failures = 0;
  std::uint64_t gaps = 0;  // entries that were purged before they were archived, or lost there afterwards
  std::uint64_t uploaded_bytes = 0;
  std::uint64_t early_deletions = 0;  // full backups that made room on a full storage
};

}  // namespace metasrv::archive
