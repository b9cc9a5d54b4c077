#include "archive/writer/retention.h"

#include <algorithm>
#include <span>
#include <vector>

#include "archive/log_listing.h"
#include "common/result.h"

namespace metasrv::archive {
namespace {

struct FullFolder {
  HistoryId history;
  std::vector<io::ObjectInfo> objects;
  std::vector<FullBackup> fulls;
};

// Lists the full backups of the cluster's histories, from the oldest history up to `current`.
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

// Returns the time from which on every point must stay restorable. A clock that has jumped ahead must not expire the
// archive. The cutoff is therefore bounded by the store's clock too, and keeps as many full backups as the schedule
// produces within the retention period.
WallMillis CutoffOf(const std::vector<FullFolder>& folders, WallMillis now, const ArchiverOptions& options) {
  std::vector<WallMillis> times;
  for (const FullFolder& folder : folders) {
    for (const FullBackup& full : folder.fulls) times.push_back(full.at.time);
  }
  const auto kept = static_cast<std::size_t>((options.retention.micros() - 1) / options.full_interval.micros() + 1);
  if (times.size() <= kept) return {};
  // A backup with a later time than one of its successors was taken with a wrong clock, and cannot be the base.
  const WallMillis next = std::ranges::min(std::span(times).last(kept));
  const auto base = std::find_if(times.rbegin() + static_cast<std::ptrdiff_t>(kept), times.rend(),
                                 [next](WallMillis time) { return time <= next; });
  if (base == times.rend()) return {};
  now = std::min(now, std::ranges::max(folders.back().objects, {}, &io::ObjectInfo::modified).modified.value_or(now));
  const auto retention = static_cast<std::uint64_t>(options.retention.millis());
  return std::min(WallMillis(now.value() - std::min(now.value(), retention)), *base);
}

// Returns the newest time in the history. An incomplete full backup counts, because a former leader may still be
// uploading it.
io::Result<WallMillis> EndTimeOf(io::ObjectStore& store, const FullFolder& folder) {
  ASSIGN_OR_RETURN(const auto end, FindLogEnd(store, folder.history,
                                              folder.fulls.empty() ? LogIndex(0) : folder.fulls.back().at.index));
  WallMillis time = end.value_or(Mark()).time;
  for (const io::ObjectInfo& object : folder.objects) {
    if (const auto full = OwningFullBackup(object)) time = std::max(time, full->at.time);
  }
  return time;
}

// A leader cannot read back the backups of an earlier key, so a history with such a key is kept whole until its end has
// expired.
io::Result<Deletion> PlanRetention(io::ObjectStore& store, const FullFolder& folder, const FullFolder& current,
                                   WallMillis cutoff, const ReadBack& read_back, std::size_t count_max) {
  if (&folder != &current && (folder.fulls.empty() || folder.fulls.back().at.time < cutoff)) {
    ASSIGN_OR_RETURN(const auto end, EndTimeOf(store, folder));
    if (end < cutoff) return PlanCut(store, {folder.history, std::nullopt, current.fulls}, read_back, count_max);
  }
  if (folder.history.key_id != current.history.key_id) return Deletion();
  return PlanExpiry(store, folder.fulls, cutoff, read_back, count_max);
}

// Returns the free space that the archiver needs: one log object, and a full backup of twice the present size.
std::uint64_t NeededBytes(const std::vector<FullFolder>& folders, const ArchiverOptions& options) {
  std::uint64_t largest = 0;
  for (const FullFolder& folder : folders) {
    for (const io::ObjectInfo& object : folder.objects) largest = std::max(largest, object.size);
  }
  return options.log_object_bytes + 2 * largest;
}

}  // namespace

io::Result<bool> ExpireSome(io::ObjectStore& store, const HistoryId& current, WallMillis now,
                            const ArchiverOptions& options, const ReadBack& read_back) {
  ASSIGN_OR_RETURN(const auto folders, ListFolders(store, current));
  if (folders.empty() || folders.back().history != current || folders.back().fulls.empty()) return false;
  const WallMillis cutoff = CutoffOf(folders, now, options);
  for (const FullFolder& folder : folders) {
    ASSIGN_OR_RETURN(const Deletion deletion,
                     PlanRetention(store, folder, folders.back(), cutoff, read_back, options.delete_step_objects));
    RETURN_IF_ERROR(Delete(store, deletion));
    if (deletion.has_more) return true;
  }
  return false;
}

io::Result<std::optional<EarlyDeletion>> ExpireOldest(io::ObjectStore& store, const HistoryId& current,
                                                      const ArchiverOptions& options, const ReadBack& read_back) {
  if (!store.FreeBytes()) return std::nullopt;
  ASSIGN_OR_RETURN(const auto folders, ListFolders(store, current));
  std::vector<FullBackup> fulls;
  for (const FullFolder& folder : folders) fulls.insert(fulls.end(), folder.fulls.begin(), folder.fulls.end());
  if (fulls.size() < 2) return std::nullopt;
  const bool keeps_history = fulls[1].history == fulls[0].history;
  const Cut cut{
      fulls[0].history, keeps_history ? std::optional(fulls[1].at) : std::nullopt, {fulls.begin() + 1, fulls.end()}};
  ASSIGN_OR_RETURN(const Deletion deletion, PlanCut(store, cut, read_back));
  const std::optional<std::uint64_t> before = store.FreeBytes();
  if (!before || *before >= NeededBytes(folders, options) || deletion.names.empty()) return std::nullopt;
  const io::Result<void> deleted = Delete(store, deletion);
  // A deletion that reports an error may still have taken effect, so this checks whether the first object is gone.
  if (!deleted && store.Get(deletion.names.front(), 0, 1)) return std::unexpected(deleted.error());
  // Half of the deleted bytes suffice as evidence, because other files may take some of the freed space meanwhile.
  return EarlyDeletion{fulls[0], deleted && store.FreeBytes() > *before + deletion.bytes / 2};
}

}  // namespace metasrv::archive
