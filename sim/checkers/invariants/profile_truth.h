#pragma once

#include "peer.pb.h"
#include "sim/base/verdict.h"
#include "sim/checkers/invariants/node_view.h"

namespace metasrv::sim {

inline constexpr Property kProfilesAreTrue = {
    "a node describes itself truthfully",
    "The term, role and log that a node reports to a starting peer are those that it has.", "docs/decisions/0035"};

// Checks that `profile`, in which `node` describes itself to a starting peer, has the node's true term, role and log.
void CheckProfile(const NodeView& node, const pb::ProcessIdentity& profile, Verdict& verdict);

}  // namespace metasrv::sim
