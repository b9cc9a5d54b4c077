#pragma once

#include <cstdint>

namespace metasrv {

// Why a node stops, or gives up its start.
enum class ExitReason : std::uint8_t {
  kStopped,      // on request
  kStartFailed,  // the stores, the node or a port could not be opened
  kLogFailed,
  kStateFailed,
  kDiskStalled,
  kNoSpace,
  kContradicted,      // the leader lacks an entry that this node knows to be committed
  kCopy,              // another process runs as this node
  kDirectoryRefused,  // the cluster records another directory for this node
  kRemoved,
  kForeignCluster,  // this node's members belong to another cluster now
  kJoinFailed,
  kTimeout,         // no leader within wait_leader_timeout
  kArchiveHasData,  // the node is empty, and must not bootstrap a cluster in the place of the archive's
  // The server starts again. All but kReopen replace the directory first.
  kDiscard,   // A cluster has this node as a member, and has all that its directory holds: the node joins it empty.
  kRestore,   // Every voter of the archive's cluster is empty: the restored state replaces the directory.
  kSetAside,  // The other voters can refill the corrupt directory: the node keeps it aside, and joins them empty.
  kReopen,    // The node has fetched a state in the place of its corrupt one, or must try that one again.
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
