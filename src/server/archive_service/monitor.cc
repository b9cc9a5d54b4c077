#include "server/archive_service/monitor.h"

#include <algorithm>
#include <utility>

#include "archive/names.h"
#include "common/remedy_action.h"
#include "common/units.h"

namespace metasrv::server {
namespace {

// The lag limit leaves a margin for a follower, which learns of an upload up to 8.5 upload intervals late. The alerts
// in packaging/monitoring use the same limits.
constexpr std::int64_t kLagMaxInUploadIntervals = 30;
constexpr std::int64_t kFullAgeMaxInFullIntervals = 2;
constexpr Duration kLossShownFor = Duration::Seconds(3600);

Duration AgeOf(WallMillis time, WallMillis now) {
  return Duration::Millis(static_cast<std::int64_t>(now.value() - std::min(now, time).value()));
}

}  // namespace

ArchiveMonitor::ArchiveMonitor(const Site& site, std::optional<std::uint32_t> key_id,
                               const archive::ArchiverOptions& options, bool restores_itself)
    : site_(site),
      configured_{site.archive_url, key_id ? archive::KeyIdText(*key_id) : "", options},
      restores_itself_(restores_itself) {}

ArchiveReport ArchiveMonitor::Observe(const archive::ArchiveStatus& status, Instant now, WallMillis wall_now) {
  without_full_since_ = status.full_time ? std::nullopt : std::optional(without_full_since_.value_or(now));
  if (gaps_ != status.gaps) gap_shown_until_ = now + kLossShownFor;
  gaps_ = status.gaps;
  if (early_deletions_ != status.early_deletions) deletion_shown_until_ = now + kLossShownFor;
  early_deletions_ = status.early_deletions;
  ArchiveReport report = configured_;
  report.status = status;
  if (status.end && status.end->time != WallMillis()) report.entry_age = AgeOf(status.end->time, wall_now);
  if (status.restorable) report.restorable_age = AgeOf(status.restorable->time, wall_now);
  if (status.full_time) report.full_age = AgeOf(*status.full_time, wall_now);
  report.warnings = Warnings(report, now);
  return report;
}

std::vector<access::Warning> ArchiveMonitor::Warnings(const ArchiveReport& report, Instant now) const {
  const Duration lag_max = report.options.upload_interval * kLagMaxInUploadIntervals;
  const Duration full_age_max = report.options.full_interval * kFullAgeMaxInFullIntervals;
  using enum Remedy::Action;
  std::vector<access::Warning> warnings;
  const auto warn = [&](std::string text, Remedy::Action action) {
    warnings.push_back({std::move(text), Advise({action}, site_)});
  };
  if (!report.status.error.empty()) warn(report.status.error, kRepairArchive);
  if (report.status.lag > lag_max) {
    warn("the archive lacks writes that are more than " + FormatDuration(lag_max) + " old", kCheckArchiveAccess);
  }
  if (without_full_since_ && now - *without_full_since_ > lag_max) {
    warn("no full backup of the current history was found, and a restore needs one", kAwaitFullBackup);
  }
  if (report.full_age > full_age_max + lag_max) {
    warn("the last full backup is more than " + FormatDuration(full_age_max) + " old", kAwaitFullBackup);
  }
  if (now < gap_shown_until_) {
    warn(
        "the archive got a gap within the last hour: entries were purged before they were archived, or were lost there",
        kKeepMoreLog);
  }
  if (now < deletion_shown_until_) {
    warn("the archive's storage was full within the last hour, so its oldest backups were deleted early",
         kEnlargeArchive);
  }
  const archive::Shortfalls& shortfalls = report.status.shortfalls;
  if (shortfalls.points_lost_at && now < *shortfalls.points_lost_at + kLossShownFor) {
    warn("points within the retention period have vanished from the archive", kFindLostObjects);
  }
  if (shortfalls.left_behind && !shortfalls.left_behind->is_proven) {
    warn("the archive lacks the histories that would show whether this cluster continues history " +
             ShortName(shortfalls.left_behind->history),
         kFindLostObjects);
  }
  if (shortfalls.is_shared) warn("another cluster writes to this archive", kSeparateArchives);
  if (shortfalls.blocks_self_restore && restores_itself_) {
    warn("`backup.if_empty` could not restore this archive, which is incomplete or has several histories with writes",
         kPrepareSelfRestore);
  }
  if (shortfalls.has_clock_skew) {
    warn("the clocks of the cluster and of the archive's storage differ, which puts a restore to a time in doubt",
         kSynchroniseStoreClock);
  }
  return warnings;
}

}  // namespace metasrv::server
