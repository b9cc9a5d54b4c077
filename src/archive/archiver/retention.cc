#include "archive/archiver/retention.h"

#include <algorithm>
#include <span>
#include <vector>

#include "archive/expiry.h"
#include "archive/log_listing.h"
#include "common/result.h"

namespace metasrv::archive {
namespace {

struct FullFolder {
  HistoryId history;
  std::vector<io::ObjectInfo> objects;
  std::vector<FullBackup> fulls;
};

// Oldest first, up to `current`.
io::Result<std::vector<FullFolder>> ListFolders(io::ObjectStore& store, const HistoryId& current) {
  ASSIGN_OR_RETURN(const auto histories, ListHistories(store, current.cluster));
  std::vector<FullFolder> folders;
  for (const HistoryId& history : histories) {
    if (history > current) break;
    ASSIGN_OR_RETURN(const auto objects, ListFullFolder(store, history));
    folders.push_back({history, objects, CompleteFullBackups(objects)});
  }
  return folders;
}

// Every time from the cutoff on must stay restorable. A clock that has leapt ahead must not expire the archive, so the
// store's clock has to agree, and as many full backups stay as the schedule makes within the retention period.
WallMillis CutoffOf(const std::vector<FullFolder>& folders, WallMillis now, const ArchiverOptions& options) {
  std::vector<WallMillis> times;
  for (const FullFolder& folder : folders) {
    for (const FullBackup& full : folder.fulls) times.push_back(full.at.time);
  }
  const auto kept = static_cast<std::size_t>((options.retention.micros() - 1) / options.full_interval.micros() + 1);
  if (times.size() <= kept) return {};
  // A backup that is dated after a later one was taken with a wrong clock, and cannot be the base.
  const WallMillis next = std::ranges::min(std::span(times).last(kept));
  const auto base = std::find_if(times.rbegin() + static_cast<std::ptrdiff_t>(kept), times.rend(),
                                 [next](WallMillis time) { return time <= next; });
  if (base == times.rend()) return {};
  now = std::min(now, std::ranges::max(folders.back().objects, {}, &io::ObjectInfo::modified).modified.value_or(now));
  const auto retention = static_cast<std::uint64_t>(options.retention.millis());
  return std::min(WallMillis(now.value() - std::min(now.value(), retention)), *base);
}

// The newest time in the history. An incomplete full backup counts, because a former leader may still be uploading it.
io::Result<WallMillis> EndTimeOf(io::ObjectStore& store, const FullFolder& folder) {
  ASSIGN_OR_RETURN(const auto end, FindLogEnd(store, folder.history,
                                              folder.fulls.empty() ? LogIndex(0) : folder.fulls.back().at.index));
  WallMillis time = end.value_or(Mark()).time;
  for (const io::ObjectInfo& object : folder.objects) {
    if (const auto full = FullOf(object)) time = std::max(time, full->at.time);
  }
  return time;
}

// The oldest point of the history that must stay. None: the whole history has expired.
io::Result<std::optional<Mark>> FirstKept(io::ObjectStore& store, const FullFolder& folder, bool has_ended,
                                          WallMillis cutoff) {
  if (has_ended && (folder.fulls.empty() || folder.fulls.back().at.time < cutoff)) {
    ASSIGN_OR_RETURN(const auto end, EndTimeOf(store, folder));
    if (end < cutoff) return std::nullopt;
  }
  const auto base = std::find_if(folder.fulls.rbegin(), folder.fulls.rend(),
                                 [cutoff](const FullBackup& full) { return full.at.time <= cutoff; });
  return base == folder.fulls.rend() ? Mark() : base->at;
}

io::Result<void> DeleteUpTo(io::ObjectStore& store, const HistoryId& history, const std::optional<Mark>& kept) {
  ASSIGN_OR_RETURN(const Expired expired, ListExpired(store, history, kept, SIZE_MAX));
  return Delete(store, expired);
}

}  // namespace

io::Result<bool> ExpireSome(io::ObjectStore& store, const HistoryId& current, WallMillis now,
                            const ArchiverOptions& options, const CheckFull& check) {
  ASSIGN_OR_RETURN(const auto folders, ListFolders(store, current));
  if (folders.empty() || folders.back().history != current || folders.back().fulls.empty()) return false;
  const WallMillis cutoff = CutoffOf(folders, now, options);
  for (const FullFolder& folder : folders) {
    ASSIGN_OR_RETURN(const auto first_kept, FirstKept(store, folder, folder.history != current, cutoff));
    if (first_kept == Mark()) continue;
    ASSIGN_OR_RETURN(const Expired expired,
                     ListExpired(store, folder.history, first_kept, options.delete_step_objects));
    const auto is_full = [](const std::string& name) { return ParseFullName(name) || ParseRequestsName(name); };
    if (std::ranges::any_of(expired.names, is_full)) RETURN_IF_ERROR(check(folders.back().fulls.back()));
    RETURN_IF_ERROR(Delete(store, expired));
    if (expired.has_more) return true;
  }
  return false;
}

io::Result<std::optional<FullBackup>> ExpireOldest(io::ObjectStore& store, const HistoryId& current,
                                                   const CheckFull& check) {
  ASSIGN_OR_RETURN(const auto folders, ListFolders(store, current));
  std::vector<FullBackup> fulls;
  for (const FullFolder& folder : folders) fulls.insert(fulls.end(), folder.fulls.begin(), folder.fulls.end());
  if (fulls.size() < 2) return std::nullopt;
  RETURN_IF_ERROR(check(fulls.back()));
  const bool goes_on = fulls[1].history == fulls[0].history;
  RETURN_IF_ERROR(DeleteUpTo(store, fulls[0].history, goes_on ? std::optional(fulls[1].at) : std::nullopt));
  return fulls[0];
}

}  // namespace metasrv::archive
