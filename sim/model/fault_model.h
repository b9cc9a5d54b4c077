// The fault model: which faults a cluster must survive, and which nodes suffice for its recovery. Pure functions of
// what the simulator did and what the logs hold. Production code contributes value types only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "consensus/membership.h"
#include "sim/model/limits.h"

namespace metasrv::sim {

enum class DirectoryHealth : std::uint8_t {
  kSound,
  kEmpty,         // holds no entry yet
  kLost,          // is gone, or has forgotten entries that it acknowledged
  kCorruptLog,    // still acknowledges entries, and fails at an unknown time
  kCorruptState,  // still acknowledges entries, and stops leading at an unknown time
};

// One data directory, as the simulator knows it.
struct Directory {
  NodeId machine;
  NodeId node;
  std::vector<Incarnation> ids{};  // that it has drawn itself; a copy inherits none
  DirectoryHealth health = DirectoryHealth::kSound;
  bool is_imported = false;
  bool is_moved = false;                // is at a new address, and has not completed a start there
  bool is_copy = false;                 // ... and its original was left in place
  std::optional<NodeId> partner{};      // it was put back, and its log is of a pair with this node
  std::optional<NodeId> old_partner{};  // the same of the machine's old disk
};

// One cluster at one moment.
struct Situation {
  std::vector<Membership> memberships;  // the committed one, and those that may still be committed
  std::vector<Directory> directories;
  NodeSet candidates{};    // the nodes that are configured to vote
  NodeSet leaving{};       // the nodes whose removal was requested
  bool has_clone = false;  // copies have forked, and run as another cluster
};

// What a fault does to a directory, or to its node.
enum class Hazard : std::uint8_t { kLoss, kOldDisk, kCorruptLog, kCorruptState, kMove, kCopy, kRemoval };

// `directory` holds the promises of a voter of `membership`.
[[nodiscard]] bool HoldsVote(const Directory& directory, const Membership& membership);

// The limit that `hazard` for the directories on `machines` would reach. None: the cluster must survive it.
[[nodiscard]] std::optional<Limit> LimitOf(Situation situation, Hazard hazard, const NodeSet& machines);

// The cluster must recover on `machines` alone, without an operator.
[[nodiscard]] bool MustRecoverOn(Situation situation, const NodeSet& machines);

// `fork` takes the place of the cluster: its voters include a majority of the cluster's own directories. Any other fork
// is a clone.
[[nodiscard]] bool IsContinuedBy(const Situation& situation, const Membership& fork);

// Whether the directory id `id` counts where a membership records `recorded`, by the format of docs/decisions/0013.
[[nodiscard]] bool MatchesRecord(Incarnation recorded, Incarnation id);
[[nodiscard]] Incarnation RecordOf(const Membership& membership, NodeId node);

}  // namespace metasrv::sim
