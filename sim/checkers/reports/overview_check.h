#pragma once

#include <string>

#include "common/ids.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kReportsHaveOwners = {
    "a report is shown for its own member",
    "No overview has two leaders of one term, even when the address of a member leads to another node.",
    "administration.md §3"};

// Checks that `text`, the response of `machine` to /v1/cluster/overview, shows at most one leader per term and cluster.
// This must also hold under faults.
void CheckOverview(NodeId machine, const std::string& text, Verdict& verdict);

}  // namespace metasrv::sim
