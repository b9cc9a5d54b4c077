#include "server/archive/monitor.h"

#include <algorithm>
#include <utility>

#include "common/units.h"
#include "server/archive/predecessor.h"

namespace metasrv::server {
namespace {

// A follower learns of an upload up to 8.5 intervals late. The alerts in packaging/monitoring use the same limits.
constexpr std::int64_t kLagMaxInUploadIntervals = 30;
constexpr std::int64_t kFullAgeMaxInFullIntervals = 2;
constexpr Duration kLossShownFor = Duration::Seconds(3600);

Duration AgeOf(WallMillis time, WallMillis now) {
  return Duration::Millis(static_cast<std::int64_t>(now.value() - std::min(now, time).value()));
}

}  // namespace

ArchiveMonitor::ArchiveMonitor(std::string url, std::optional<std::uint32_t> key_id,
                               const archive::ArchiverOptions& options)
    : configured_{std::move(url), key_id ? archive::KeyIdText(*key_id) : "", options} {}

ArchiveReport ArchiveMonitor::Observe(const archive::ArchiveStatus& status, Instant now, WallMillis wall_now) {
  without_full_since_ = status.full_time ? std::nullopt : std::optional(without_full_since_.value_or(now));
  if (std::exchange(gaps_, status.gaps) != status.gaps) gap_shown_until_ = now + kLossShownFor;
  if (std::exchange(early_deletions_, status.early_deletions) != status.early_deletions)
    deletion_shown_until_ = now + kLossShownFor;
  ArchiveReport report = configured_;
  report.status = status;
  if (status.end && status.end->time != WallMillis()) report.entry_age = AgeOf(status.end->time, wall_now);
  if (status.restorable) report.restorable_age = AgeOf(status.restorable->time, wall_now);
  if (status.full_time) report.full_age = AgeOf(*status.full_time, wall_now);
  report.warnings = Warnings(report, now);
  if (const auto& left = status.left_behind) {
    report.left_behind = "history " + ShortName(left->history) + ", up to entry " +
                         std::to_string(left->end.index.value()) + " (folder " + PrefixOf(left->history) + ")";
    report.restore_command = RestoreCommandFor(report.url, left->history);
  }
  return report;
}

std::vector<access::Warning> ArchiveMonitor::Warnings(const ArchiveReport& report, Instant now) const {
  const Duration lag_max = report.options.upload_interval * kLagMaxInUploadIntervals;
  const Duration full_age_max = report.options.full_interval * kFullAgeMaxInFullIntervals;
  const char* const wait_for_full = "Check the leader's log for errors. A full backup is slow under heavy writes.";
  std::vector<access::Warning> warnings;
  if (!report.status.error.empty()) {
    warnings.push_back({report.status.error, "Repair the archive at " + report.url +
                                                 ". The node retries, and keeps its log up to `backup.log_keep`."});
  }
  if (report.status.lag > lag_max) {
    warnings.push_back(
        {"the archive lacks writes that are more than " + FormatDuration(lag_max) + " old",
         "Check the leader's log, and that every member reaches the same storage at " + report.url + "."});
  }
  if (without_full_since_ && now - *without_full_since_ > lag_max) {
    warnings.push_back({"no full backup of the current history was found, and a restore needs one", wait_for_full});
  }
  if (report.full_age > full_age_max + lag_max) {
    warnings.push_back({"the last full backup is more than " + FormatDuration(full_age_max) + " old", wait_for_full});
  }
  if (now < gap_shown_until_) {
    warnings.push_back(
        {"the archive got a gap within the last hour: entries were purged before they were archived, or "
         "were lost there",
         "`databend-metactl backup status` shows the restorable intervals. To outlast a longer outage "
         "of the storage, raise `backup.log_keep`."});
  }
  if (now < deletion_shown_until_) {
    warnings.push_back({"the archive's storage was full within the last hour, so its oldest backups were deleted early",
                        "Add space, shorten `backup.retention`, or run `databend-metactl backup prune`."});
  }
  return warnings;
}

}  // namespace metasrv::server
