#include "archive/catalog.h"

#include <algorithm>
#include <utility>

#include "archive/bucket.h"
#include "archive/lineage.h"
#include "archive/object_reader.h"
#include "common/result.h"

namespace metasrv::archive {
namespace {

// Moves `to` forward to `mark`. Neither its index nor its time ever decreases.
void Advance(Mark& to, const Mark& mark) {
  const WallMillis time = std::max(to.time, mark.time);
  if (mark.index >= to.index) to = mark;
  to.time = time;
}

std::vector<Interval> IntervalsOf(const std::vector<FullBackup>& fulls, const ListedLogs& logs) {
  std::vector<Interval> intervals;
  for (const FullBackup& full : fulls) {
    if (intervals.empty() || full.at.index > intervals.back().to.index) {
      intervals.emplace_back(Interval{{full}, {}, full.at}).Extend(logs);
    } else {
      intervals.back().Add(full);
    }
  }
  return intervals;
}

io::Result<History> ReadHistory(io::ObjectStore& store, const HistoryId& id, bool needs_only_end,
                                const OnObject& on_foreign, const std::function<void()>& on_log) {
  ASSIGN_OR_RETURN(const auto full_folder, ListFullFolder(store, id));
  const std::vector<FullBackup> fulls = CompleteFullBackups(full_folder);
  const auto first = needs_only_end && !fulls.empty() ? std::prev(fulls.end()) : fulls.begin();
  ASSIGN_OR_RETURN(const ListedLogs logs,
                   ListLogs(store, id, fulls.empty() ? LogIndex() : first->at.index, {}, on_foreign, on_log));
  History history;
  history.id = id;
  history.intervals = IntervalsOf({first, fulls.end()}, logs);
  if (first != fulls.begin()) history.intervals.front().fulls = fulls;
  const auto count = [&history](const Mark& mark, std::uint64_t bytes) {
    ++history.objects;
    history.bytes += bytes;
    history.seq_max = std::max(history.seq_max, mark.seq);
  };
  for (const io::ObjectInfo& object : full_folder) {
    const auto full = OwningFullBackup(object);
    if (!full) {
      on_foreign(object);
      continue;
    }
    count(full->at, object.size);
    history.full_end = full->at;
  }
  for (const auto& [log, bytes, stored_at] : logs) {
    count(log.last, bytes);
    history.log_end = log.last;
    if (stored_at) history.uploads.push_back({log.last, *stored_at, log.tier == Tier::kMerged});
  }
  return history;
}

// Appends `later` to `earlier` if only a key change separates them, and returns whether it did. The log is listed
// again, because the history of a new key also has log objects from before its first full backup.
io::Result<bool> JoinIfRekeyed(const Bucket& bucket, Interval& earlier, const Interval& later) {
  const HistoryId& before = earlier.fulls.back().history;
  const HistoryId& next = later.history();
  const bool follows = next.cluster == before.cluster && next.ordinal == before.ordinal + 1;
  if (!follows || next.reason != Reason::kRekey || !CheckKey(bucket, before) || !CheckKey(bucket, next)) return false;
  ASSIGN_OR_RETURN(const ListedLogs logs, ListLogs(bucket.store, next, earlier.to.index));
  Interval joined = earlier;
  joined.Extend(logs);
  if (joined.to.index < later.to.index || later.from().index < earlier.fulls.back().at.index) return false;
  for (const FullBackup& full : later.fulls) joined.Add(full);
  earlier = std::move(joined);
  return true;
}

bool IsAtOrBefore(const Mark& mark, const Target& target) {
  return (!target.time || mark.time <= *target.time) && (!target.index || mark.index <= *target.index);
}

bool ContainsTarget(const Interval& interval, const Target& target) {
  if (target.history && *target.history != interval.history().tag) return false;
  // Any full backup may serve as the base, because the clock may have been ahead when the first one was taken.
  const auto is_base = [&](const FullBackup& full) { return IsAtOrBefore(full.at, target); };
  return std::ranges::any_of(interval.fulls, is_base) && (!target.time || *target.time <= interval.to.time) &&
         (!target.index || *target.index <= interval.to.index);
}

}  // namespace

void Interval::Extend(const ListedLogs& listed) {
  for (const LogObject& log : ChainAfter(to.index, listed)) Advance(to, logs.emplace_back(log).last);
}

void Interval::Add(const FullBackup& full) { Advance(to, fulls.emplace_back(full).at); }

bool Catalog::HoldsData() const {
  const auto holds_data = [](const History& history) { return history.seq_max > 0 || history.intervals.empty(); };
  return has_cluster_without_history || std::ranges::any_of(histories, holds_data);
}

std::uint64_t Catalog::SeqMax() const {
  return histories.empty() ? 0 : std::ranges::max_element(histories, {}, &History::seq_max)->seq_max;
}

io::Result<Catalog> ReadCatalog(io::ObjectStore& store, const ReadCatalogOptions& options) {
  Catalog catalog;
  std::uint64_t count = 0;
  const auto advance = [&] {
    ++count;
    if (options.on_progress) options.on_progress(count);
  };
  const OnObject on_other = [&](const io::ObjectInfo& object) {
    if (const auto origin = ParseOriginName(object.name)) {
      catalog.origins.emplace(origin->cluster, *origin);
    } else if (const auto replacement = ParseReplacementName(object.name)) {
      catalog.replacements.push_back(*replacement);
    } else {
      ++catalog.foreign_objects;
    }
    advance();
  };
  ASSIGN_OR_RETURN(const auto clusters, ListClusters(store, on_other));
  for (const ClusterId cluster : clusters) {
    const std::uint64_t count_before = count;
    const bool needs_only_end = options.needs_only_end && options.needs_only_end(cluster);
    ASSIGN_OR_RETURN(const auto ids, ListHistories(store, cluster, std::nullopt, on_other));
    for (const HistoryId& id : ids) {
      ASSIGN_OR_RETURN(History history, ReadHistory(store, id, needs_only_end, on_other, advance));
      if (history.objects > 0) catalog.histories.push_back(std::move(history));
    }
    const bool has_history = !catalog.histories.empty() && catalog.histories.back().id.cluster == cluster;
    catalog.has_cluster_without_history |= !has_history && count > count_before;
  }
  return catalog;
}

io::Result<Interval> JoinAcrossKeys(const Bucket& bucket, const Catalog& catalog, const Interval& interval) {
  std::optional<Interval> joined;
  bool includes_interval = false;
  for (const History& history : catalog.histories) {
    for (const Interval& next : history.intervals) {
      ASSIGN_OR_RETURN(const bool is_joined, joined ? JoinIfRekeyed(bucket, *joined, next) : false);
      if (!is_joined && includes_interval) return std::move(joined).value();
      if (!is_joined) joined = next;
      includes_interval = includes_interval || &next == &interval;
    }
  }
  return std::move(joined).value();
}

std::optional<Mark> UnreachableEnd(const History& history) {
  if (history.intervals.empty() || !history.log_end) return std::nullopt;
  return history.log_end->index > history.intervals.back().to.index ? history.log_end : std::nullopt;
}

// A late upload does not indicate clock skew, because the upload may simply have been delayed.
bool HasClockSkew(const History& history, WallMillis now) {
  if (history.uploads.empty()) return false;
  const Upload& last = history.uploads.back();
  return TimingOf(last.last.time, last.stored_at) == EntryTiming::kAhead ||
         TimingOf(last.stored_at, now) == EntryTiming::kAhead;
}

Mark NewestPoint(const History& history) {
  if (!history.intervals.empty()) return UnreachableEnd(history).value_or(history.intervals.back().to);
  return history.log_end ? *history.log_end : history.full_end.value();
}

std::vector<const Interval*> FindIntervals(const Catalog& catalog, const Target& target) {
  std::vector<const Interval*> holding;
  for (const History& history : catalog.histories) {
    for (const Interval& interval : history.intervals) {
      if (ContainsTarget(interval, target)) holding.push_back(&interval);
    }
  }
  if (const Interval* own = target.cluster ? FindInAncestry(catalog, *target.cluster, holding, target) : nullptr)
    return {own};
  const bool is_end = !target.time && !target.index;
  if (is_end) holding = WithoutRestoreDrills(catalog, holding);
  std::vector<const Interval*> candidates;
  for (const Interval* interval : holding) {
    const auto replaces = [&](const Interval* other) {
      return is_end ? Supersedes(catalog, *other, *interval) : FollowsWithoutDivergence(catalog, *interval, *other);
    };
    if (std::ranges::none_of(holding, replaces)) candidates.push_back(interval);
  }
  return candidates.empty() ? holding : candidates;  // wrong clocks can make histories supersede each other in a circle
}

std::vector<FullBackup> BasesFor(const Interval& interval, const Target& target) {
  std::vector<FullBackup> bases;
  std::copy_if(interval.fulls.rbegin(), interval.fulls.rend(), std::back_inserter(bases),
               [&](const FullBackup& full) { return IsAtOrBefore(full.at, target); });
  return bases;
}

Plan PlanFrom(const Interval& interval, const FullBackup& base, const Target& target) {
  Plan plan{base, {}, {}, target};
  LogIndex reached = base.at.index;
  for (const LogObject& log : interval.logs) {
    if (target.index && reached >= *target.index) break;
    if (log.last.index <= reached) continue;
    plan.logs.push_back(log);
    reached = log.last.index;
    if (target.time && log.last.time > *target.time) break;
  }
  std::ranges::copy_if(interval.fulls, std::back_inserter(plan.checkpoints),
                       [&](const FullBackup& full) { return full.at.index > base.at.index; });
  return plan;
}

}  // namespace metasrv::archive
