// Rules about the directories that a cluster counts on. The operator applies them to what it has seen, and the check of
// its advice to the ground truth.
#pragma once

#include <functional>
#include <vector>

#include "sim/cluster/cluster.h"
#include "sim/model/fault_model.h"

namespace metasrv::sim {

// Returns `memberships` without those that a fork among them has superseded. It does so even before it is committed,
// because directories that have chosen it never go back.
[[nodiscard]] std::vector<Membership> WithoutForkParents(const std::vector<Membership>& memberships);

// Returns whether the directory of `machine` holds a vote in one of the `memberships`, which are committed or may still
// be.
[[nodiscard]] bool MayHoldVote(Cluster& cluster, NodeId machine, const std::vector<Membership>& memberships,
                               const std::function<Directory(NodeId machine)>& directory_of);

[[nodiscard]] bool IsInAll(NodeId node, const std::vector<Membership>& memberships);

}  // namespace metasrv::sim
