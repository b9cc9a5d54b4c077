#pragma once

#include "bench/workload.h"

namespace metasrv::bench {

// Databend's meta service (grpc-api.md), with the operations of metactl.md §6.
[[nodiscard]] Protocol MetaProtocol();

}  // namespace metasrv::bench
