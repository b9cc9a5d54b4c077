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
  kTimeout,  // no leader within wait_leader_timeout
  // The node bootstrapped a cluster, and an older one has it as a member.
  kDiscard,     // ... The directory holds no client data: the process empties it and joins the older cluster.
  kSuperseded,  // ... The directory holds client data, or has other members.
};

}  // namespace metasrv
