#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "archive/writer/options.h"
#include "archive/writer/status.h"
#include "common/remedy.h"
#include "server/access/exposure.h"

namespace metasrv::server {

// One node's view of the archive, as shown in its metrics, status and health findings.
struct ArchiveReport {
  std::string url;
  std::string key_id;  // empty if the archive is not encrypted
  archive::ArchiverOptions options;
  archive::ArchiveStatus status = {};
  std::optional<Duration> entry_age = {};       // the age of the newest archived entry
  std::optional<Duration> restorable_age = {};  // the age of status.restorable
  std::optional<Duration> full_age = {};        // the age of the newest full backup
  // The warning texts contain no measured values, so that members with the same problem share one finding.
  std::vector<access::Warning> warnings = {};
};

// Turns the archiver's status into reports for the ArchiveService. It also tracks how long a condition has lasted,
// because some conditions are normal for a while.
class ArchiveMonitor {
 public:
  // `restores_itself` is true if `backup.if_empty` is `restore`.
  ArchiveMonitor(const Site& site, std::optional<std::uint32_t> key_id, const archive::ArchiverOptions& options,
                 bool restores_itself);

  // Returns the report for `status`. It must be called at least once per listing_interval.
  ArchiveReport Observe(const archive::ArchiveStatus& status, Instant now, WallMillis wall_now);

 private:
  [[nodiscard]] std::vector<access::Warning> Warnings(const ArchiveReport& report, Instant now) const;

  const Site site_;
  const ArchiveReport configured_;
  const bool restores_itself_;
  std::optional<Instant> without_full_since_;
  std::uint64_t gaps_ = 0;
  Instant gap_shown_until_;
  std::uint64_t early_deletions_ = 0;
  Instant deletion_shown_until_;
};

}  // namespace metasrv::server
