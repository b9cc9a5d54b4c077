#pragma once

#include "consensus/membership.h"

namespace metasrv::sim {

// A disk that a fault wants to take away.
struct DiskLoss {
  NodeId lost;
  NodeSet missing;       // the voters whose disks are gone already, or do not count
  bool is_pair = false;  // the cluster has two nodes in all
};

// Whether the cluster promises to go on under `membership` after `loss`. It does while the disks that are left stay a
// majority of each configuration. A pair needs one disk, also while the other one is being promoted
// (docs/decisions/0013).
[[nodiscard]] bool StandsDiskLoss(const Membership& membership, const DiskLoss& loss);

}  // namespace metasrv::sim
