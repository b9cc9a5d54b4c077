#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "backup/writer/options.h"
#include "backup/writer/status.h"
#include "common/remedy.h"
#include "server/access/exposure.h"

namespace metasrv::server {

// The archive as one node shows it in metrics, status and findings.
struct ArchiveReport {
  std::string url;
  std::string key_id;  // empty: not encrypted
  archive::ArchiverOptions options;
  archive::ArchiveStatus status = {};
  std::optional<Duration> entry_age = {};       // of the newest archived entry
  std::optional<Duration> restorable_age = {};  // of status.restorable
  std::optional<Duration> full_age = {};        // of the newest full backup
  // Their texts hold no measured value, so that members with the same trouble share one finding.
  std::vector<access::Warning> warnings = {};
};

// Turns the archiver's status into reports. It times the conditions that are normal for a while.
class ArchiveMonitor {
 public:
  // `restores_itself`: `backup.if_empty` is `restore`.
  ArchiveMonitor(const Site& site, std::optional<std::uint32_t> key_id, const archive::ArchiverOptions& options,
                 bool restores_itself);

  // Call it at least once per survey_interval.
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
