#pragma once

#include <cstdint>
#include <string>

#include "common/ids.h"
#include "common/remedy.h"

namespace metasrv::lifecycle {

// Why a node does not serve yet. It is shown in the log, in `status` and in `/v1/ready`. Each state names the reasons
// that it returns. An *obstacle* is one of kNotCounted, kOtherCluster and kCorruptPeer, which the
// probes can show to any node without a leader.
struct Wait {
  enum class Reason : std::uint8_t {
    kNone,
    kJoin,           // the node has asked a member to join, or looks for one
    kNoLeader,       // the node is joining, and no member that it finds has a leader
    kExchange,       // the node has moved, and waits for the leader to record its new directory id
    kSeekingQuorum,  // the node has moved, and looks for a leader or for a quorum of moved voters
    kSilentPeer,     // the node is empty, and does not know whether the node at `peer` is empty too
    kArchive,        // the node is empty, and the backup archive may hold its cluster
    // The following waits may last until the operator acts.
    kFormerVoter,       // the archive holds a cluster, whose voter at `peer` may still have data
    kRemoved,           // the node keeps running after the cluster has removed it
    kDivergedFromFork,  // a fork runs at `peer`, and lacks entries of this directory
    kSurvivor,          // the directory is an import, and the member at `peer` has more data but no leader
    kNotCounted,        // the cluster lists this node as a voter at `peer`, with another directory id
    kOtherCluster,      // the node has no leader, and the process at `peer` belongs to another cluster
    kForeignLeader,     // like kOtherCluster, and that cluster also lists this node as a member
    kCorrupt,           // the node's data is corrupt, and no quorum is available to repair it
    kCorruptPeer,       // the node is empty, and the data of the node at `peer` is corrupt
    kDiverged,          // the node at `peer` has another history; without `peer`, a stored verdict says so
    // The operator ends the following waits with `confirm-move`.
    kNoQuorum,            // the node has moved, and finds neither a leader nor a quorum of moved voters
    kPledgeHolderSilent,  // the node has pledged to a moved voter that no longer answers
    kLeftBehind,          // the node has not moved, and a fork of its cluster runs at `peer`
  };
  Reason reason{};
  Endpoint peer{};
  std::string detail{};  // the last error
  Remedy remedy{};       // set only with kArchive; every other reason implies its remedy

  [[nodiscard]] bool needs_operator() const { return ResolvedBy() != Resolution::kAutomatic; }
  [[nodiscard]] bool is_confirmable() const { return ResolvedBy() == Resolution::kConfirmation; }

  // What may be needed to end a wait: only time, an action of the operator, or `confirm-move`.
  enum class Resolution : std::uint8_t { kAutomatic, kOperator, kConfirmation };
  [[nodiscard]] Resolution ResolvedBy() const {
    switch (reason) {
      case Reason::kNone:
      case Reason::kJoin:
      case Reason::kNoLeader:
      case Reason::kExchange:
      case Reason::kSeekingQuorum:
      case Reason::kSilentPeer: return Resolution::kAutomatic;
      case Reason::kArchive: return detail.empty() ? Resolution::kAutomatic : Resolution::kOperator;
      case Reason::kFormerVoter:
      case Reason::kRemoved:
      case Reason::kDivergedFromFork:
      case Reason::kSurvivor:
      case Reason::kNotCounted:
      case Reason::kOtherCluster:
      case Reason::kForeignLeader:
      case Reason::kCorrupt:
      case Reason::kCorruptPeer:
      case Reason::kDiverged: return Resolution::kOperator;
      case Reason::kNoQuorum:
      case Reason::kPledgeHolderSilent:
      case Reason::kLeftBehind: return Resolution::kConfirmation;
    }
    return Resolution::kAutomatic;
  }
};

}  // namespace metasrv::lifecycle
