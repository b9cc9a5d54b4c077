#pragma once

#include "config/config.h"
#include "config/memory_budget.h"
#include "server/options.h"

namespace metasrv {

// Translates the configuration and the memory plan into the options of a Server. Requires: the configuration is valid.
[[nodiscard]] server::ServerOptions ToServerOptions(const config::Config& config, const config::MemoryPlan& memory);

}  // namespace metasrv
