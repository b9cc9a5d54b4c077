#include "archive/deletion.h"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <utility>

#include "archive/knobs.h"
#include "archive/log_listing.h"
#include "archive/log_object.h"
#include "archive/object_reader.h"
#include "common/check.h"
#include "common/result.h"

namespace metasrv::archive {
namespace {

// Lists the first `count_max` objects of `tier` that end at or after `from` and before `kept`.
io::Result<ListedLogs> ListBefore(io::ObjectStore& store, const HistoryId& history, Tier tier, LogIndex from,
                                  const std::optional<Mark>& kept, std::size_t count_max) {
  ListedLogs logs;
  RETURN_IF_ERROR(VisitLogs(store, history, tier, from, [&](const ListedLog& listed) {
    if (kept && listed.log.last.index >= kept->index) return false;
    logs.push_back(listed);
    return logs.size() < count_max;
  }));
  return logs;
}

// Compares the time as well as the index, because the full backups of an idle cluster differ only in their time.
bool IsBefore(const FullBackup& full, const std::optional<Mark>& kept) {
  return !kept || std::tie(full.at.index, full.at.time) < std::tie(kept->index, kept->time);
}

io::Result<void> RequireIntactBackup(std::span<const FullBackup> replacements, const ReadBack& read_back) {
  io::Error error{io::ErrorKind::kNotFound, "there is none"};
  for (const FullBackup& replacement : std::views::reverse(replacements)) {
    const io::Result<void> read = read_back(replacement);
    if (read) return {};
    error = read.error();
    if (!IsLost(error) && error.kind != io::ErrorKind::kIncompatible) break;
  }
  error.detail.insert(0, "older backups stay until a newer one can be read: ");
  return std::unexpected(std::move(error));
}

}  // namespace

io::Result<void> CheckChecksums(const Bucket& bucket, const FullBackup& full) {
  RETURN_IF_ERROR(CheckKey(bucket, full.history));
  for (const std::string& name : {RequestsNameOf(full), NameOf(full)}) {
    ObjectReader reader(bucket, full.history, name);
    io::Result<bool> has_more = true;
    while (has_more.value_or(false)) has_more = reader.Skip(knobs.scan_step_bytes);
    if (!has_more) return std::unexpected(has_more.error());
  }
  return {};
}

io::Result<Deletion> PlanCut(io::ObjectStore& store, const Cut& cut, const ReadBack& read_back, std::size_t count_max) {
  const HistoryId& history = cut.history;
  const std::optional<Mark>& kept = cut.kept;
  ASSIGN_OR_RETURN(const auto full_folder, ListFullFolder(store, history));
  const std::vector<FullBackup> fulls = CompleteFullBackups(full_folder);
  if (cut.holds_writes && !fulls.empty() && IsBefore(fulls.front(), kept))
    RETURN_IF_ERROR(RequireIntactBackup(cut.replacements, read_back));
  CHECK_GT(count_max, 0U);
  Deletion deletion;
  deletion.kept = kept;
  const auto add = [&](std::string name, std::uint64_t bytes) {
    deletion.has_more = deletion.names.size() == count_max;
    if (deletion.has_more) return;
    deletion.names.push_back(std::move(name));
    deletion.bytes += bytes;
  };
  for (const io::ObjectInfo& object : full_folder) {
    if (const auto full = OwningFullBackup(object); full && IsBefore(*full, kept)) add(object.name, object.size);
  }
  // The oldest merged object marks where the listing of recent objects can start, which skips the delete markers before
  // that index. Merged objects are therefore deleted last, and a history that continues keeps its newest merged object.
  ASSIGN_OR_RETURN(ListedLogs merged, ListBefore(store, history, Tier::kMerged, LogIndex(), std::nullopt, SIZE_MAX));
  const LogIndex recent_from = merged.empty() ? LogIndex() : merged.front().log.first;
  if (kept && !merged.empty()) merged.pop_back();
  std::erase_if(merged, [&](const ListedLog& listed) { return kept && listed.log.last.index >= kept->index; });
  for (const auto& [tier, from] : {std::pair(Tier::kFlat, LogIndex()), std::pair(Tier::kRecent, recent_from)}) {
    ASSIGN_OR_RETURN(const ListedLogs logs,
                     ListBefore(store, history, tier, from, kept, std::min(count_max, SIZE_MAX - 1) + 1));
    for (const ListedLog& listed : logs) add(NameOf(listed.log), listed.bytes);
  }
  for (const ListedLog& listed : merged) add(NameOf(listed.log), listed.bytes);
  if (!kept && !deletion.has_more && !deletion.names.empty()) deletion.ended_history = history;
  return deletion;
}

io::Result<Deletion> PlanExpiry(io::ObjectStore& store, std::span<const FullBackup> fulls, WallMillis cutoff,
                                const ReadBack& read_back, std::size_t count_max) {
  for (const FullBackup& base : std::views::reverse(fulls)) {
    if (base.at.time > cutoff) continue;
    auto deletion = PlanCut(store, {base.history, base.at, {base}}, read_back, count_max);
    if (deletion || !IsLost(deletion.error())) return deletion;
  }
  return Deletion();
}

io::Result<Deletion> PlanMerge(const Bucket& bucket, const LogObject& merged, std::span<const LogObject> sources) {
  Deletion deletion;
  if (sources.empty()) return deletion;
  if (const auto read = ReadLog(bucket, merged); !read) {
    if (IsLost(read.error())) return deletion;
    return std::unexpected(read.error());
  }
  for (const LogObject& source : sources) {
    CHECK(source.history == merged.history && source.first >= merged.first && source.last.index <= merged.last.index);
    deletion.names.push_back(NameOf(source));
  }
  return deletion;
}

io::Result<void> Delete(io::ObjectStore& store, const Deletion& deletion, const std::function<void()>& on_deleted) {
  CHECK(!deletion.ended_history || (!deletion.kept && !deletion.has_more));
  for (const std::string& name : deletion.names) {
    RETURN_IF_ERROR(store.Delete(name));
    if (on_deleted) on_deleted();
  }
  if (deletion.ended_history && store.leaves_delete_markers())
    return store.Put(TombstoneOf(*deletion.ended_history), "");
  return {};
}

}  // namespace metasrv::archive
