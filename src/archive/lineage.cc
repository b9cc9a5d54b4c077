#include "archive/lineage.h"

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "common/check.h"

namespace metasrv::archive {

namespace {

bool IsPastTrial(WallMillis begin, WallMillis end) {
  return end > begin && end.value() - begin.value() >= static_cast<std::uint64_t>(kTrialPeriod.millis());
}

bool MayBeParent(const Origin::Parent& parent, const HistoryId& history) {
  return parent.cluster == history.cluster && (parent.history == 0 || parent.history == history.tag);
}

// Returns `parent` and then its ancestors. The direct parent is not enough, because it may have ended before its first
// backup was complete.
std::vector<Origin::Parent> AncestryFrom(const Catalog& catalog, const Origin::Parent& parent) {
  std::vector<Origin::Parent> line = {parent};
  // The loop is bounded because the origin names may form a cycle.
  while (line.size() <= catalog.origins.size()) {
    const auto origin = catalog.origins.find(line.back().cluster);
    if (origin == catalog.origins.end() || !origin->second.parent) break;
    line.push_back(*origin->second.parent);
  }
  return line;
}

// Returns true if the cluster of `origin` began with every write of `earlier`.
bool BeganAtEndOf(const Catalog& catalog, const Origin& origin, const Interval& earlier) {
  const std::vector<Origin::Parent> line = AncestryFrom(catalog, origin.parent.value());
  const auto has_all = [&](const Origin::Parent& source) {
    // A backup file names no cluster, so it may be a backup of `earlier` unless it lacks one of its seqs. This is
    // assumed only of the cluster's direct source, not of an ancestor's source.
    const bool may_be_earlier = source.cluster == ClusterId() ? &source == line.data() && origin.seq >= earlier.to.seq
                                                              : MayBeParent(source, earlier.history());
    return may_be_earlier && source.index >= earlier.to.index;
  };
  return std::ranges::any_of(line, has_all);
}

// Returns true if `later` has client writes of a restore that took the place of `earlier` after its end.
bool HasReplaced(const Catalog& catalog, const Interval& later, const Interval& earlier) {
  return std::ranges::any_of(catalog.replacements, [&](const Replacement& restore) {
    const bool is_of_later = restore.cluster == later.history().cluster && restore.ordinal <= later.history().ordinal;
    const bool had_ended = earlier.history().cluster == restore.cluster ? earlier.history().ordinal < restore.ordinal
                                                                        : earlier.to.time < restore.time;
    return is_of_later && later.to.seq > restore.seq && had_ended;
  });
}

// Returns true if `present` may continue all of `earlier` through histories that the archive lacks.
bool IsLinkMissing(const Catalog& catalog, const Origin& origin, const Interval& earlier, const Interval& present) {
  if (earlier.history().cluster == present.history().cluster) {
    const auto diverges = [&](const History& history) {
      return history.id > earlier.history() && history.id <= present.history() &&
             history.id.reason == Reason::kDiverged;
    };
    return present.to.seq >= earlier.to.seq && std::ranges::none_of(catalog.histories, diverges);
  }
  if (!origin.parent || origin.seq < earlier.to.seq) return false;
  const std::vector<Origin::Parent> line = AncestryFrom(catalog, *origin.parent);
  const ClusterId root = line.back().cluster;
  return root != ClusterId() && !catalog.origins.contains(root) &&
         std::ranges::count(line, earlier.history().cluster, &Origin::Parent::cluster) == 0;
}

// Returns true unless `other` ended before the parent did. In that case an earlier restore skipped `other`, not the
// restore from `parent`.
bool EndsAfterParent(const Catalog& catalog, const Origin::Parent& parent, const Interval& other) {
  return std::ranges::none_of(catalog.histories, [&](const History& history) {
    return MayBeParent(parent, history.id) && history.intervals.back().to.time > other.to.time;
  });
}

// Adds the end of the history that `origin` was restored from, if that history has grown since. Another cluster can
// hide it from EndsWithData, because a restore from a file is assumed to continue any history.
void AddOutgrownParent(const Catalog& catalog, const Origin& origin, std::vector<const Interval*>& ends) {
  const Origin::Parent& parent = origin.parent.value();
  for (const History& history : catalog.histories) {
    const Interval& end = history.intervals.back();
    if (MayBeParent(parent, history.id) && end.to.seq > 0 && end.to.index > parent.index) ends.push_back(&end);
  }
}

// Returns the catalog as if no object were missing: each history has one interval, up to its newest point.
Catalog AsIfComplete(const Catalog& catalog) {
  Catalog complete{{}, catalog.origins, catalog.replacements};
  for (const History& history : catalog.histories) {
    const Mark end = NewestPoint(history);
    const Mark from = history.intervals.empty() ? end : history.intervals.front().from();
    History& simplified = complete.histories.emplace_back();
    simplified.id = history.id;
    simplified.intervals.push_back({{FullBackup{history.id, from}}, {}, end});
  }
  return complete;
}

}  // namespace

Origin OriginOf(const Catalog& catalog, ClusterId cluster) {
  if (const auto recorded = catalog.origins.find(cluster); recorded != catalog.origins.end()) return recorded->second;
  const auto first = std::ranges::find_if(catalog.histories, [cluster](const History& history) {
    return history.id.cluster == cluster && !history.intervals.empty();
  });
  CHECK(first != catalog.histories.end());
  const Mark& from = first->intervals.front().from();
  return {cluster, from.time, from.seq, Origin::Parent{.cluster = {}, .history = 0, .index = from.index}};
}

const History* ParentOf(const Catalog& catalog, const History& history) {
  const auto origin = catalog.origins.find(history.id.cluster);
  const bool has_parent = origin != catalog.origins.end() && origin->second.parent;
  const History* ancestor = nullptr;
  for (const History& other : std::views::reverse(catalog.histories)) {
    if (other.id.cluster == history.id.cluster) {
      if (other.id < history.id) return &other;
    } else if (ancestor == nullptr && has_parent && MayBeParent(*origin->second.parent, other.id)) {
      ancestor = &other;
    }
  }
  return ancestor;
}

// A gap in the ordinals counts as a divergence, because the deleted history may have been a diverged one.
bool FollowsWithoutDivergence(const Catalog& catalog, const Interval& earlier, const Interval& later) {
  if (earlier.history() == later.history()) return later.to.index > earlier.to.index;
  if (earlier.history().cluster != later.history().cluster || earlier.history() > later.history()) return false;
  std::uint32_t ordinal = earlier.history().ordinal;
  for (const History& history : catalog.histories) {
    if (history.id <= earlier.history() || history.id > later.history()) continue;
    if (history.id.reason == Reason::kDiverged || history.id.ordinal - ordinal > 1) return false;
    ordinal = history.id.ordinal;
  }
  return true;
}

bool Supersedes(const Catalog& catalog, const Interval& later, const Interval& earlier) {
  if (later.history() == earlier.history()) return later.to.index > earlier.to.index;
  if ((earlier.to.seq == 0) != (later.to.seq == 0)) return earlier.to.seq == 0;
  if (HasReplaced(catalog, later, earlier)) return true;
  if (later.history().cluster == earlier.history().cluster) {
    return later.history() > earlier.history() &&
           (FollowsWithoutDivergence(catalog, earlier, later) || IsPastTrial(later.from().time, later.to.time));
  }
  const Origin origin = OriginOf(catalog, later.history().cluster);
  if (!origin.parent || origin.time <= earlier.to.time) return false;
  // A cluster without a recorded origin may have begun empty, which only its seq can rule out.
  const bool began_with_data = catalog.origins.contains(origin.cluster) || later.to.seq >= earlier.to.seq;
  return BeganAtEndOf(catalog, origin, earlier) || (began_with_data && IsPastTrial(origin.time, later.to.time));
}

bool HasNoOwnWrites(const Catalog& catalog, ClusterId cluster, const Mark& end) {
  const auto found = catalog.origins.find(cluster);
  return found != catalog.origins.end() && found->second.parent && end.seq <= found->second.seq;
}

std::vector<const Interval*> WithoutRestoreDrills(const Catalog& catalog, const std::vector<const Interval*>& ends) {
  std::vector<const Interval*> others;
  for (const Interval* end : ends) {
    const ClusterId cluster = end->history().cluster;
    const auto has_outlived = [&](const Interval* other) {
      const ClusterId parent = catalog.origins.at(cluster).parent.value().cluster;
      return other->history().cluster == parent && other->to.time > end->to.time;
    };
    if (!HasNoOwnWrites(catalog, cluster, end->to) || std::ranges::none_of(ends, has_outlived)) others.push_back(end);
  }
  return others;
}

const Interval* FindInAncestry(const Catalog& catalog, ClusterId cluster, std::span<const Interval* const> intervals,
                               const Target& target) {
  for (const Origin::Parent& line : AncestryFrom(catalog, {cluster, 0, LogIndex(UINT64_MAX)})) {
    for (const Interval* interval : std::views::reverse(intervals)) {
      if (MayBeParent(line, interval->history()) && target.index <= line.index) return interval;
    }
  }
  return nullptr;
}

std::vector<const Interval*> EndsWithData(const Catalog& catalog) {
  std::vector<const Interval*> ends = FindIntervals(catalog, {});
  std::erase_if(ends, [](const Interval* end) { return end->to.seq == 0; });
  return ends;
}

std::optional<LeftBehind> FindLeftBehind(const Catalog& listed, const HistoryId& current, bool is_restored_to_end) {
  // A restore in place becomes the end of the archive, but still lacks the writes that it has replaced.
  Catalog catalog = AsIfComplete(listed);
  catalog.replacements.clear();
  const auto own = std::ranges::find(catalog.histories, current, &History::id);
  if (own == catalog.histories.end()) return std::nullopt;
  const Origin origin = OriginOf(catalog, current.cluster);
  const Interval& present = own->intervals.back();
  std::optional<LeftBehind> newest;
  std::vector<const Interval*> ends = EndsWithData(catalog);
  if (is_restored_to_end && origin.parent) AddOutgrownParent(catalog, origin, ends);
  for (const Interval* other : ends) {
    const bool is_own = other->history().cluster == current.cluster;
    const bool is_earlier = is_own ? other->history() < current : other->to.time < origin.time;
    const bool began_empty = is_earlier && !is_own && !origin.parent;
    bool is_missed = false;
    if (is_earlier) {
      const bool is_chosen = !is_own && origin.parent && origin.parent->history != 0 &&
                             !(is_restored_to_end && EndsAfterParent(catalog, *origin.parent, *other));
      const bool is_settled = IsPastTrial(is_own ? present.from().time : origin.time, present.to.time);
      is_missed = began_empty || (!is_chosen && !is_settled);
    } else {
      const bool is_inherited = origin.parent && BeganAtEndOf(catalog, origin, *other);
      is_missed = !is_own && !is_inherited && !HasNoOwnWrites(catalog, other->history().cluster, other->to);
    }
    if (!is_missed) continue;
    const bool is_proven = !is_earlier || !IsLinkMissing(catalog, origin, *other, present);
    if (!newest || std::pair(newest->is_proven, newest->end.time) < std::pair(is_proven, other->to.time))
      newest = {other->history(), other->to, began_empty, is_proven};
  }
  return newest;
}

std::vector<LeftBehind> FindUnrestorable(const Catalog& catalog, const Interval& chosen) {
  const Catalog complete = AsIfComplete(catalog);
  std::vector<LeftBehind> found;
  for (const Interval* end : EndsWithData(complete)) {
    const History& history = *std::ranges::find(catalog.histories, end->history(), &History::id);
    if (!history.intervals.empty() && !UnreachableEnd(history)) continue;
    const bool is_included =
        history.id.cluster == chosen.history().cluster
            ? end->to.index <= chosen.to.index && end->to.seq <= chosen.to.seq
            : HasNoOwnWrites(catalog, history.id.cluster, end->to) &&
                  catalog.origins.at(history.id.cluster).parent->cluster == chosen.history().cluster;
    if (!is_included) found.push_back({history.id, end->to});
  }
  return found;
}

std::expected<const Interval*, SelfRestoreObstacle> FindUnambiguousEnd(const Catalog& catalog) {
  const std::vector<const Interval*> ends = EndsWithData(catalog);
  if (ends.size() > 1) return std::unexpected(SelfRestoreObstacle::kAmbiguous);
  if (ends.empty() || !FindUnrestorable(catalog, *ends.front()).empty())
    return std::unexpected(SelfRestoreObstacle::kIncomplete);
  return ends.front();
}

}  // namespace metasrv::archive
