#pragma once

#include "common/time.h"
#include "node/options.h"

namespace metasrv::node {

// How long a request that may be forwarded tries again after its first wait for a leader has failed. Upstream names
// this time in its error.
[[nodiscard]] inline Duration LeaderRetry(const NodeOptions& options) { return options.raft.heartbeat_interval * 3; }

}  // namespace metasrv::node
