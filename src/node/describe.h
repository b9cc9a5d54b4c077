#pragma once

#include <optional>
#include <string>

#include "consensus/raft.h"

namespace metasrv::node {

// Text for operators, in the shapes of config-and-cli.md §5.3.

// "id=1, Leader, term=1, last_log=Some(3), last_applied=Some(T1-N1.3), membership={log_id:…, {voters:[…],
// learners:[…]}}"
[[nodiscard]] std::string DescribeMetrics(const RaftStatus& status, const std::optional<LogId>& last_applied);

// Tells the operator what to do about `peer`, whose release is too old to form a cluster with this one.
[[nodiscard]] std::string DescribeOlderRelease(const std::string& peer);

}  // namespace metasrv::node
