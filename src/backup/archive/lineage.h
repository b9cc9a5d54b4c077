#pragma once

#include <expected>
#include <optional>
#include <span>
#include <vector>

#include "backup/archive/catalog.h"

// How the histories of an archive descend from each other (archive-format.md §4).
namespace metasrv::archive {

// A history that has left writes of another one behind may be a trial, until it has been written for this long.
inline constexpr Duration kTrialPeriod = Duration::Seconds(24 * 3600);

// As recorded, or else estimated from the cluster's first full backup. Requires: one of the two exists.
[[nodiscard]] Origin OriginOf(const Catalog& catalog, ClusterId cluster);

// The history that `history` began from. Null: it began empty or from a file, or its parent is deleted.
[[nodiscard]] const History* ParentOf(const Catalog& catalog, const History& history);

// Whether `later` serves as well as `earlier` for a point that both hold.
[[nodiscard]] bool Agree(const Catalog& catalog, const Interval& earlier, const Interval& later);

// Whether `later` has taken the place of `earlier`, so that a restore to the end does not mean `earlier`.
[[nodiscard]] bool Supersedes(const Catalog& catalog, const Interval& later, const Interval& earlier);

// Whether `cluster` began with the data of another one, and has used no seq of its own up to `end`.
[[nodiscard]] bool IsUnwritten(const Catalog& catalog, ClusterId cluster, const Mark& end);

// `ends` without those of restore drills: unwritten clusters whose parent has outlived them.
[[nodiscard]] std::vector<const Interval*> WithoutDrills(const Catalog& catalog,
                                                         const std::vector<const Interval*>& ends);

// The one of `intervals`, which hold `target`, through which `cluster` has arrived at its present state; or null.
[[nodiscard]] const Interval* InPastOf(const Catalog& catalog, ClusterId cluster,
                                       std::span<const Interval* const> intervals, const Target& target);

// What a restore to the end may mean, without the intervals that hold no write.
[[nodiscard]] std::vector<const Interval*> EndsWithData(const Catalog& catalog);

// Archived writes that a cluster or a restore lacks.
struct LeftBehind {
  HistoryId history;
  Mark end;
  bool began_empty = false;  // that cluster has none of them
  bool is_proven = true;     // false: the cluster may have them, but the histories that would show it are missing
};

// The newest such history for the cluster that writes `current`, restorable or not; a proven one comes first. A history
// that had ended when `current` began does not count if the operator has chosen an earlier point in this archive, or
// after the trial period. `is_restored_to_end`: as IsRestoredToEnd in writer/ancestry.h.
[[nodiscard]] std::optional<LeftBehind> FindLeftBehind(const Catalog& catalog, const HistoryId& current,
                                                       bool is_restored_to_end = false);

// The histories whose newest writes a restore of the end of `chosen` would pass over, because objects are missing.
[[nodiscard]] std::vector<LeftBehind> FindUnrestorable(const Catalog& catalog, const Interval& chosen);

enum class Obstacle : std::uint8_t { kIncomplete, kAmbiguous };
// The interval that a node may restore without an operator. Requires: the archive holds data.
[[nodiscard]] std::expected<const Interval*, Obstacle> FindOnlyEnd(const Catalog& catalog);

}  // namespace metasrv::archive
