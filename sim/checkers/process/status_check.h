#pragma once

#include "node/client_api.h"
#include "sim/base/verdict.h"
#include "sm/store.h"

namespace metasrv::sim {

inline constexpr Property kStatusOfState = {
    "a node reports its state",
    "The applied entry, the sequence number and the node table that a node reports are those in its rows.",
    "administration.md §3.2"};

// Checks that the values which `node` caches for its `status` match the rows of `state`. They could go stale when a
// snapshot replaces the state.
void CheckStatus(NodeId node, const node::NodeStatus& status, const sm::Reader& state, Verdict& verdict);

}  // namespace metasrv::sim
