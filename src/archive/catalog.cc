#include "archive/catalog.h"

#include <algorithm>
#include <map>
#include <utility>

#include "archive/bucket.h"
#include "archive/lineage.h"

namespace metasrv::archive {
namespace {

constexpr std::uint64_t kSeqStride = 1'000'000'000'000;

// One history while it is listed.
struct Listing {
  History history;
  std::vector<io::ObjectInfo> full_folder;
  std::vector<LogObject> logs;

  // False for a foreign object.
  bool Add(const io::ObjectInfo& object) {
    if (const auto log = ParseLogName(object.name)) {
      logs.push_back(*log);
      history.log_end = log->last;
      if (object.modified) history.uploads.push_back({log->last, *object.modified});
      history.seq_max = std::max(history.seq_max, log->last.seq);
    } else if (const auto full = ParseFullName(object.name); full || ParseRequestsName(object.name)) {
      full_folder.push_back(object);
      history.seq_max = std::max(history.seq_max, full ? full->at.seq : 0);
    } else {
      return false;
    }
    ++history.objects;
    history.bytes += object.size;
    return true;
  }
};

void Extend(Mark& to, const Mark& mark) {
  const WallMillis time = std::max(to.time, mark.time);
  if (mark.index >= to.index) to = mark;
  to.time = time;
}

// Log objects ascend by their last entries. They may overlap, because two leaders may have written at once.
Interval IntervalFrom(const FullBackup& full, const std::vector<LogObject>& logs) {
  Interval interval{{full}, {}, full.at};
  for (const LogObject& log : logs) {
    if (log.last.index <= interval.to.index || log.first > interval.to.index.Next()) continue;
    interval.logs.push_back(log);
    Extend(interval.to, log.last);
  }
  return interval;
}

std::vector<Interval> IntervalsOf(const Listing& listing) {
  std::vector<Interval> intervals;
  for (const FullBackup& full : CompleteFullBackups(listing.full_folder)) {
    if (intervals.empty() || full.at.index > intervals.back().to.index) {
      intervals.push_back(IntervalFrom(full, listing.logs));
      continue;
    }
    intervals.back().fulls.push_back(full);
    Extend(intervals.back().to, full.at);
  }
  return intervals;
}

bool Precedes(const Mark& mark, const Target& target) {
  return (!target.time || mark.time <= *target.time) && (!target.index || mark.index <= *target.index);
}

bool Holds(const Interval& interval, const Target& target) {
  if (target.history && *target.history != interval.history().tag) return false;
  // Any of them, because the clock may have been ahead at the first one.
  const auto is_base = [&](const FullBackup& full) { return Precedes(full.at, target); };
  return std::ranges::any_of(interval.fulls, is_base) && (!target.time || *target.time <= interval.to.time) &&
         (!target.index || *target.index <= interval.to.index);
}

}  // namespace

io::Result<Catalog> ReadCatalog(io::ObjectStore& store, const std::function<void(std::uint64_t)>& on_progress) {
  Catalog catalog;
  std::map<HistoryId, Listing> listings;
  std::uint64_t count = 0;
  const auto listed = VisitObjects(store, "", "", [&](const io::ObjectInfo& object) {
    const auto history = ParseHistory(object.name);
    if (const auto origin = history ? std::nullopt : ParseOriginName(object.name)) {
      catalog.origins.emplace(origin->cluster, *origin);
    } else if (!history || !listings[*history].Add(object)) {
      ++catalog.foreign_objects;
    }
    if (on_progress) on_progress(++count);
    return true;
  });
  if (!listed) return std::unexpected(listed.error());
  for (auto& [id, listing] : listings) {
    if (listing.history.objects == 0) continue;
    listing.history.id = id;
    listing.history.intervals = IntervalsOf(listing);
    catalog.histories.push_back(std::move(listing.history));
  }
  return catalog;
}

std::optional<Mark> UnreachableEnd(const History& history) {
  if (history.intervals.empty() || !history.log_end) return std::nullopt;
  return history.log_end->index > history.intervals.back().to.index ? history.log_end : std::nullopt;
}

std::vector<const Interval*> FindIntervals(const Catalog& catalog, const Target& target) {
  std::vector<const Interval*> holding;
  for (const History& history : catalog.histories) {
    for (const Interval& interval : history.intervals) {
      if (Holds(interval, target)) holding.push_back(&interval);
    }
  }
  if (const Interval* own = target.cluster ? InPastOf(catalog, *target.cluster, holding, target) : nullptr)
    return {own};
  const bool is_end = !target.time && !target.index;
  std::vector<const Interval*> meant;
  for (const Interval* interval : holding) {
    const auto replaces = [&](const Interval* other) {
      return is_end ? Supersedes(catalog, *other, *interval) : Agree(catalog, *interval, *other);
    };
    if (std::ranges::none_of(holding, replaces)) meant.push_back(interval);
  }
  return meant.empty() ? holding : meant;  // wrong clocks can make histories supersede each other in a circle
}

std::vector<FullBackup> BasesFor(const Interval& interval, const Target& target) {
  std::vector<FullBackup> bases;
  std::copy_if(interval.fulls.rbegin(), interval.fulls.rend(), std::back_inserter(bases),
               [&](const FullBackup& full) { return Precedes(full.at, target); });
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

std::optional<std::uint64_t> SeqAfterRestore(const Catalog& catalog) {
  std::uint64_t seq_max = 0;
  for (const History& history : catalog.histories) seq_max = std::max(seq_max, history.seq_max);
  return SeqAfterRestore(seq_max);
}

std::optional<std::uint64_t> SeqAfterRestore(std::uint64_t seq_max) {
  const std::uint64_t strides = seq_max / kSeqStride + 2;
  return strides < UINT64_MAX / kSeqStride ? std::optional(strides * kSeqStride) : std::nullopt;
}

}  // namespace metasrv::archive
