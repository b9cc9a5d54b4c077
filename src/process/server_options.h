#pragma once

#include "server/config/config.h"
#include "server/memory/budget.h"
#include "server/options.h"

namespace metasrv {

// Translates the configuration and the memory plan into the options of a Server. Requires: the configuration is valid.
[[nodiscard]] server::ServerOptions ToServerOptions(const server::Config& config, const server::MemoryPlan& memory);

}  // namespace metasrv
