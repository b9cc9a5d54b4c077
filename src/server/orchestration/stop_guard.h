#pragma once

#include "io/task.h"
#include "node/node.h"
#include "server/health/health.h"
#include "server/platform.h"

namespace metasrv::server {

// Delays a graceful stop while the other voters need this node for their quorum, but by at most `wait_max`. The node
// serves meanwhile. The referenced objects outlive the task.
io::Task<> AwaitSafeStop(Platform& platform, node::Node& node, Health& health, Duration wait_max);

}  // namespace metasrv::server
