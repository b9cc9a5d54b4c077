#include "archive/log_listing.h"

#include <algorithm>

#include "common/result.h"

namespace metasrv::archive {
namespace {

// The store's clock may differ from the cluster's by this much. S3 also reports only whole seconds.
constexpr std::uint64_t kClockToleranceMillis = 5'000;

bool Continues(const LogObject& log, LogIndex end) { return log.last.index > end && log.first <= end.Next(); }

// Returns the last index of the chain that ChainAfter(end, logs) would return, or `end` if that chain is empty.
LogIndex ContiguousEnd(LogIndex end, const ListedLogs& logs) {
  for (const ListedLog& listed : logs) {
    if (Continues(listed.log, end)) end = listed.log.last.index;
  }
  return end;
}

}  // namespace

io::Result<void> VisitLogs(io::ObjectStore& store, const HistoryId& history, Tier tier, LogIndex from,
                           const std::function<bool(const ListedLog&)>& visit, const OnObject& on_other) {
  const auto parse = [&](const io::ObjectInfo& object) {
    const auto log = ParseLogName(object.name);
    if (!log && on_other) on_other(object);
    if (!log) return true;
    if (tier != Tier::kMerged) return visit({*log, object.size, object.modified});
    return visit({*log, object.size, log->stored_at == WallMillis() ? std::nullopt : std::optional(log->stored_at)});
  };
  return VisitObjects(store, LogPrefixOf(history, tier), LogListingStart(history, tier, from), parse);
}

io::Result<ListedLogs> ListLogs(io::ObjectStore& store, const HistoryId& history, LogIndex from, const Names& lost,
                                const OnObject& on_other, const std::function<void()>& on_log) {
  ListedLogs logs;
  const auto last_of = [](const ListedLog& listed) { return listed.log.last.index; };
  const auto add = [&](Tier tier, LogIndex begin, const Names& skipped, const OnObject& other) {
    const auto take = [&](const ListedLog& listed) {
      if (on_log) on_log();
      if (skipped.empty() || !skipped.contains(NameOf(listed.log))) logs.push_back(listed);
      return true;
    };
    auto visited = VisitLogs(store, history, tier, begin, take, other);
    std::ranges::stable_sort(logs, {}, last_of);
    return visited;
  };
  RETURN_IF_ERROR(add(Tier::kFlat, from, lost, on_other));
  RETURN_IF_ERROR(add(Tier::kMerged, from, lost, on_other));
  RETURN_IF_ERROR(add(Tier::kRecent, ContiguousEnd(from, logs), lost, on_other));
  // A merge never deletes the newest object, so the objects that a concurrent merge has deleted appear as a gap. In
  // that case the merged objects are listed again.
  const LogIndex reached = ContiguousEnd(from, logs);
  if (logs.empty() || reached == last_of(logs.back())) return logs;
  Names known = lost;
  for (const ListedLog& listed : logs) {
    if (listed.log.tier == Tier::kMerged) known.insert(NameOf(listed.log));
  }
  RETURN_IF_ERROR(add(Tier::kMerged, reached, known, {}));
  return logs;
}

io::Result<std::optional<Mark>> FindLogEnd(io::ObjectStore& store, const HistoryId& history, LogIndex from) {
  ASSIGN_OR_RETURN(const ListedLogs logs, ListLogs(store, history, from));
  return logs.empty() ? std::nullopt : std::optional(logs.back().log.last);
}

std::vector<LogObject> ChainAfter(LogIndex after, const ListedLogs& logs) {
  std::vector<LogObject> chain;
  for (const ListedLog& listed : logs) {
    if (Continues(listed.log, chain.empty() ? after : chain.back().last.index)) chain.push_back(listed.log);
  }
  return chain;
}

EntryTiming TimingOf(WallMillis time, WallMillis stored_at) {
  if (time > stored_at)
    return time.value() - stored_at.value() > kClockToleranceMillis ? EntryTiming::kAhead : EntryTiming::kPlausible;
  const bool is_late = time != WallMillis() && stored_at.value() - time.value() > kUploadDelayMillis;
  return is_late ? EntryTiming::kLate : EntryTiming::kPlausible;
}

}  // namespace metasrv::archive
