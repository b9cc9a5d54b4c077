#include "archive/expiry.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "archive/log_listing.h"
#include "common/result.h"

namespace metasrv::archive {
namespace {

// The first `count_max` objects of `tier` that end at or after `from` and before `kept`.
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

}  // namespace

io::Result<Expired> ListExpired(io::ObjectStore& store, const HistoryId& history, const std::optional<Mark>& kept,
                                std::size_t count_max) {
  Expired expired;
  const auto add = [&](std::string name, std::uint64_t bytes) {
    expired.has_more = expired.names.size() == count_max;
    if (expired.has_more) return;
    expired.names.push_back(std::move(name));
    expired.bytes += bytes;
  };
  ASSIGN_OR_RETURN(const auto full_folder, ListFullFolder(store, history));
  for (const io::ObjectInfo& object : full_folder) {
    const auto full = FullOf(object);
    // The full backups of an idle cluster differ in their time only.
    if (full && (!kept || std::tie(full->at.index, full->at.time) < std::tie(kept->index, kept->time)))
      add(object.name, object.size);
  }
  // The oldest merged object tells where the delete markers among the recent ones need not be passed. So merged objects
  // are deleted last, and a history that goes on keeps its newest one.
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
  if (!kept && !expired.has_more && !expired.names.empty()) expired.ends = history;
  return expired;
}

io::Result<void> Delete(io::ObjectStore& store, const Expired& expired, const std::function<void()>& on_deleted) {
  for (const std::string& name : expired.names) {
    RETURN_IF_ERROR(store.Delete(name));
    if (on_deleted) on_deleted();
  }
  if (expired.ends && store.leaves_markers()) return store.Put(TombstoneOf(*expired.ends), "");
  return {};
}

}  // namespace metasrv::archive
