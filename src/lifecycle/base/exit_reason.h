#pragma once

#include <cstdint>

namespace metasrv {

// Why a node stops, or aborts its start.
enum class ExitReason : std::uint8_t {
  kStopped,      // the stop was requested
  kStartFailed,  // the stores, the node or a port could not be opened
  kLogFailed,
  kStateFailed,
  kDiskStalled,
  kNoSpace,
  kContradicted,      // this node's cluster has another history than its directory
  kCopy,              // another process runs as this node
  kDirectoryRefused,  // the cluster has recorded another directory id for this node
  kRemoved,
  kForeignCluster,  // this node's peers now belong to another cluster
  kJoinFailed,
  kTimeout,         // there was no leader within `wait_leader_timeout`
  kArchiveHasData,  // the node is empty, and must not bootstrap because the archive holds a cluster
  // With the following reasons the server starts again. All but kReopen replace the data directory first.
  // A cluster lists this node as a member, and has all data of its directory. The node joins it with an empty one.
  kDiscard,
  // Every voter of the archived cluster is empty. The restored state replaces the directory.
  kRestore,
  // The other voters can replace the corrupt data. The node sets its directory aside, and joins with an empty one.
  kSetAside,
  // The node has fetched a state to replace its corrupt one, or must try to open the old state again.
  kReopen,
};

// Returns whether the server starts again in the same process.
[[nodiscard]] constexpr bool LeadsToRestart(ExitReason reason) {
  switch (reason) {
    case ExitReason::kStopped:
    case ExitReason::kStartFailed:
    case ExitReason::kLogFailed:
    case ExitReason::kStateFailed:
    case ExitReason::kDiskStalled:
    case ExitReason::kNoSpace:
    case ExitReason::kContradicted:
    case ExitReason::kCopy:
    case ExitReason::kDirectoryRefused:
    case ExitReason::kRemoved:
    case ExitReason::kForeignCluster:
    case ExitReason::kJoinFailed:
    case ExitReason::kTimeout:
    case ExitReason::kArchiveHasData: return false;
    case ExitReason::kDiscard:
    case ExitReason::kRestore:
    case ExitReason::kSetAside:
    case ExitReason::kReopen: return true;
  }
  return false;
}

}  // namespace metasrv
