// The limits of fault tolerance: the situations that a cluster need not survive. This is their only list. The fault
// model, the faults and the checkers refer to it, a sweep counts how often each is reached, and the manual's table is
// generated from it.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace metasrv::sim {

// limits.cc describes each situation in full.
enum class Limit : std::uint8_t {
  kNoMajority,           // Lost or corrupt directories leave no majority.
  kChangeAfterLoss,      // A directory is lost just before a membership change that needs it.
  kCorruptPair,          // A voter in a cluster of two has a corrupt state.
  kMovedQuorum,          // The quorum needs moved directories while a copy runs.
  kRevivedPair,          // An old directory of a cluster of two returns while the other one is empty.
  kRollback,             // A disk is rolled back past a vote, a membership or an entry.
  kForgottenEpochs,      // After a rollback, too many leaders pass before two histories meet.
  kWriteOnlyInLog,       // After a rollback, the last copy of a write is in a log and in no state.
  kStaleJoinAddress,     // A stale DNS name leads a joining node to another cluster.
  kRemovalDuringStart,   // A starting node is removed before a leader has shown it that it is a member.
  kUnsyncedCopy,         // The power or an fsync fails before a copied directory is durable.
  kCopiedImport,         // A single node's import is copied before its first start.
  kUnmarkedKey,          // A node lacks the key before the archive has an encrypted object.
  kCorruptArchive,       // The archive is corrupt, and then all volumes are lost.
  kUnclaimedBootstrap,   // A node with `single` loses its directory while no member lists its address.
  kUnrecordedImport,     // A second plain import is elected before all voters have recorded the first.
  kUnarchivedPeers,      // A self-restoring node loses its volume before the archive shows its peers.
  kRestartWhileLagging,  // A majority restarts while log time catches up with the wall clocks.
  kMovedAsCopy,          // A running copy, or a delayed message, makes a moved voter look like a copy.
};

struct LimitRow {
  Limit limit;
  std::string_view name;
  std::string_view situation;
  std::string_view cause;    // Why the cluster cannot survive the situation.
  std::string_view outcome;  // Whether the nodes still avoid wrong answers.
};

// Returns one row for each Limit, in the order of the enum.
[[nodiscard]] std::span<const LimitRow> Limits();

}  // namespace metasrv::sim
