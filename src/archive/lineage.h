#pragma once

#include <expected>
#include <optional>
#include <span>
#include <vector>

#include "archive/catalog.h"

// How the histories of an archive descend from each other (archive-format.md §4).
namespace metasrv::archive {

// A history that lacks writes of an older history may be a rehearsal, unless a Replacement says otherwise. It
// supersedes the older history only after it has been written for this long.
inline constexpr Duration kTrialPeriod = Duration::Seconds(24 * 3600);

// Returns the cluster's recorded origin, or else an estimate from its first full backup. Requires: the catalog has the
// origin or a full backup.
[[nodiscard]] Origin OriginOf(const Catalog& catalog, ClusterId cluster);

// Returns the history from which `history` began, or null if it began empty or from a file, or if its parent is
// deleted.
[[nodiscard]] const History* ParentOf(const Catalog& catalog, const History& history);

// Returns true if `later` follows `earlier` in the same cluster without a divergence, so that both restore the same
// state at a point that both contain.
[[nodiscard]] bool FollowsWithoutDivergence(const Catalog& catalog, const Interval& earlier, const Interval& later);

// Returns true if `later` has replaced `earlier`, so that a restore to the end of the archive must not choose
// `earlier`.
[[nodiscard]] bool Supersedes(const Catalog& catalog, const Interval& later, const Interval& earlier);

// Returns true if `cluster` began with the data of another cluster, and has used no seq of its own up to `end`.
[[nodiscard]] bool HasNoOwnWrites(const Catalog& catalog, ClusterId cluster, const Mark& end);

// Returns `ends` without the intervals of restore drills. A drill is a restored cluster that has no writes of its own,
// and whose parent has a later end.
[[nodiscard]] std::vector<const Interval*> WithoutRestoreDrills(const Catalog& catalog,
                                                                const std::vector<const Interval*>& ends);

// Returns the interval that lies on the path by which `cluster` reached its present state, or null if there is none.
// Requires: all `intervals` contain `target`.
[[nodiscard]] const Interval* FindInAncestry(const Catalog& catalog, ClusterId cluster,
                                             std::span<const Interval* const> intervals, const Target& target);

// Returns the candidates for a restore to the end of the archive, without the intervals that contain no write.
[[nodiscard]] std::vector<const Interval*> EndsWithData(const Catalog& catalog);

// A history with archived writes that a running cluster or a restore lacks.
struct LeftBehind {
  HistoryId history;
  Mark end;
  bool began_empty = false;  // the cluster began empty, so it has none of these writes
  bool is_proven = true;     // false if the cluster may have the writes, but the linking histories are missing
};

// Returns the newest history, restorable or not, with writes that the cluster of `current` lacks. A proven loss takes
// precedence over an unproven one. A history that had ended when `current` began is ignored if the operator chose an
// earlier point of this archive, or once kTrialPeriod has passed. `is_restored_to_end` is the result of IsRestoredToEnd
// (writer/ancestry.h).
[[nodiscard]] std::optional<LeftBehind> FindLeftBehind(const Catalog& catalog, const HistoryId& current,
                                                       bool is_restored_to_end = false);

// Returns the histories whose newest writes a restore to the end of `chosen` would omit because objects are missing.
[[nodiscard]] std::vector<LeftBehind> FindUnrestorable(const Catalog& catalog, const Interval& chosen);

// Why a node cannot restore the archive without an operator: objects are missing, or several histories qualify.
enum class SelfRestoreObstacle : std::uint8_t { kIncomplete, kAmbiguous };
// Returns the interval that a node may restore without an operator. Requires: the archive holds data.
[[nodiscard]] std::expected<const Interval*, SelfRestoreObstacle> FindUnambiguousEnd(const Catalog& catalog);

}  // namespace metasrv::archive
