#pragma once

#include "process/admin_port.h"
#include "server/memory/budget.h"
#include "stores/backend.h"

namespace metasrv {

// RealBackend for a serving node: sized by `memory`, and a conversion of the log shows in the probes of `admin_port`.
// Both outlive the stores.
[[nodiscard]] stores::Backend ServerBackend(const server::MemoryPlan& memory, AdminPort& admin_port);

}  // namespace metasrv
