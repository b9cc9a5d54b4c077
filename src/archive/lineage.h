#pragma once

#include <optional>
#include <span>

#include "archive/catalog.h"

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

// The one of `intervals`, which hold `target`, through which `cluster` has arrived at its present state; or null.
[[nodiscard]] const Interval* InPastOf(const Catalog& catalog, ClusterId cluster,
                                       std::span<const Interval* const> intervals, const Target& target);

// Archived writes that a cluster lacks.
struct LeftBehind {
  HistoryId history;
  Mark end;
  bool began_empty = false;  // that cluster has none of them
};

// The newest such history that had ended when `current` began. None if the operator has chosen the point in this
// archive, and after the trial period.
[[nodiscard]] std::optional<LeftBehind> FindLeftBehind(const Catalog& catalog, const HistoryId& current);

}  // namespace metasrv::archive
