// The fault model decides which faults a cluster must survive, and which nodes suffice for its recovery. It consists of
// pure functions of what the simulator did and what the logs hold. It uses only value types of the production code.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "consensus/membership.h"
#include "sim/model/limits.h"

namespace metasrv::sim {

enum class DirectoryHealth : std::uint8_t {
  kSound,
  kEmpty,         // Holds no entry yet.
  kLost,          // Is gone, or has lost entries that it acknowledged.
  kCorruptLog,    // Its node still acknowledges entries, and will fail at an unknown time.
  kCorruptState,  // Its node still acknowledges entries, and will stop leading at an unknown time.
};

// One data directory, as the simulator knows it.
struct Directory {
  NodeId machine;
  NodeId node;
  std::vector<Incarnation> ids{};  // The ids that it has generated itself. A copy inherits none.
  DirectoryHealth health = DirectoryHealth::kSound;
  bool is_imported = false;
  bool is_moved = false;  // Is at a new address, and has not completed a start there.
  bool is_copy = false;   // Is moved, and its original was left in place.
  // For an old disk that was put back: the other voter, if its log is that of a cluster of two.
  std::optional<NodeId> partner{};
  // The `partner` of the machine's replaced disk, which a fault may put back.
  std::optional<NodeId> old_partner{};
};

// The state of one cluster at one moment, which is the input of the fault model.
struct Situation {
  std::vector<Membership> memberships;  // The committed one first, then those that may still be committed.
  std::vector<Directory> directories;
  NodeSet candidates{};    // The nodes that are configured to become voters.
  NodeSet leaving{};       // The nodes whose removal was requested.
  bool has_clone = false;  // Copied directories have forked, and run as another cluster.
};

// What a fault does to a directory, or to its node.
enum class Hazard : std::uint8_t { kLoss, kOldDisk, kCorruptLog, kCorruptState, kMove, kCopy, kRemoval };

// Returns whether the voters for which `counts` holds are a majority of every config of `membership`. The checkers do
// not use production's HasQuorum, because a bug in it would then be in both.
[[nodiscard]] bool IsQuorum(const Membership& membership, const std::function<bool(NodeId)>& counts);

// Returns whether `directory` is the one that `membership` records for a voter, and so holds that voter's promises.
[[nodiscard]] bool HoldsVote(const Directory& directory, const Membership& membership);

// Returns the limit of fault tolerance that the cluster would exceed if `hazard` hit the directories on `machines`.
// Returns nullopt if the cluster must survive it.
[[nodiscard]] std::optional<Limit> LimitOf(Situation situation, Hazard hazard, const NodeSet& machines);

// Returns whether the cluster must recover with only `machines` running, and without an operator.
[[nodiscard]] bool MustRecoverOn(Situation situation, const NodeSet& machines);

// Returns whether `fork` continues the cluster, which it does if its voters include a majority of the cluster's own
// directories. Any other fork is a clone.
[[nodiscard]] bool IsContinuedBy(const Situation& situation, const Membership& fork);

// Returns whether the directory id `id` counts for a voter whose membership records `recorded`. If no id is recorded,
// any imported directory counts (docs/decisions/0013).
[[nodiscard]] bool MatchesRecord(Incarnation recorded, Incarnation id);
// Returns the directory id that `membership` records for `node`, or 0 if it records none.
[[nodiscard]] Incarnation RecordOf(const Membership& membership, NodeId node);

}  // namespace metasrv::sim
