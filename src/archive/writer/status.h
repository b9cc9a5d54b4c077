#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "archive/lineage.h"

namespace metasrv::archive {

// The problems that CatalogWatch has found in the archive as a whole.
struct Shortfalls {
  std::optional<LeftBehind> left_behind;  // a history with writes that this cluster lacks
  bool is_shared = false;  // the `left_behind` history still grows, so another cluster writes to this archive
  // When the latest loss of restore points within the retention period was found.
  std::optional<Instant> points_lost_at;
  bool blocks_self_restore = false;  // a node could not restore this archive without an operator
  bool has_clock_skew = false;
};

// What one node knows of the archive. A follower's knowledge is up to ArchiverOptions::listing_interval old.
struct ArchiveStatus {
  bool is_writer = false;               // this node is the leader, and uploads
  std::optional<HistoryId> history;     // the newest history of this cluster
  std::optional<Mark> end;              // the end of that history's log
  std::optional<WallMillis> full_time;  // the time of its newest full backup; nullopt if it cannot be restored yet
  Shortfalls shortfalls;                // known only on the writer
  std::optional<Mark> restorable;       // the newest point that the Auditor has verified; known only on the writer
  // The begin of the interval that reaches the end of `history`; known only on the writer.
  std::optional<WallMillis> restorable_since;
  bool is_full_running = false;
  bool is_full_requested = false;  // an operator has requested a full backup, which is not yet written and read back
  Duration lag;                    // how long an applied command has been waiting to become restorable; 0 if none waits
  std::string error;               // the error of the last attempt; empty if it succeeded
  // These counters cover the time since this process started.
  std::uint64_t failures = 0;
  std::uint64_t gaps = 0;  // how often entries were purged before their upload, or were lost from the archive
  std::uint64_t uploaded_bytes = 0;
  std::uint64_t early_deletions = 0;  // full backups that were deleted early because the storage was full
};

}  // namespace metasrv::archive
