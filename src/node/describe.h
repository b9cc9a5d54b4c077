#pragma once

#include <optional>
#include <string>

#include "consensus/raft.h"

namespace metasrv::node {

// Text for operators, in the shapes of config-and-cli.md §5.3.

// "id=1, Leader, term=1, last_log=Some(3), last_applied=Some(T1-N1.3), membership={log_id:…, {voters:[…],
// learners:[…]}}"
[[nodiscard]] std::string DescribeMetrics(const RaftStatus& status, const std::optional<LogId>& last_applied);

// "180s", "1.5s", "250ms".
[[nodiscard]] std::string DescribeDuration(Duration duration);

}  // namespace metasrv::node
