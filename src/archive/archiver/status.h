#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "archive/lineage.h"

namespace metasrv::archive {

// What one node knows of the archive. A follower's knowledge is up to ArchiverOptions::survey_interval old.
struct ArchiveStatus {
  bool is_writer = false;                 // this node leads, and uploads
  std::optional<HistoryId> history;       // the newest one of this cluster
  std::optional<Mark> end;                // of that history's log
  std::optional<WallMillis> full_time;    // of its newest full backup; none: the history cannot be restored yet
  std::optional<LeftBehind> left_behind;  // only the writer knows
  bool is_full_running = false;
  Duration lag;       // for how long an applied command has waited to be archived; 0: none waits
  std::string error;  // of the last attempt; empty: it succeeded
  // Since this process started:
  std::uint64_t failures = 0;
  std::uint64_t gaps = 0;  // histories that this node began because entries were purged before they were archived
  std::uint64_t uploaded_bytes = 0;
};

}  // namespace metasrv::archive
