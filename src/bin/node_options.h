#pragma once

#include "node/options.h"
#include "server/config.h"

namespace metasrv {

// What the configuration says to the node.
[[nodiscard]] node::NodeOptions ToNodeOptions(const server::Config& config);

}  // namespace metasrv
