#pragma once

#include "node/options.h"
#include "server/config/config.h"
#include "server/memory/budget.h"

namespace metasrv {

// What the configuration says to the node.
[[nodiscard]] node::NodeOptions ToNodeOptions(const server::Config& config, const server::MemoryPlan& memory);

}  // namespace metasrv
