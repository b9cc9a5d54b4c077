#pragma once

#include "bench/workload.h"

namespace metasrv::bench {

// Databend's meta service (grpc-api.md), with the operations of metabench.md.
[[nodiscard]] Protocol MetaProtocol();

}  // namespace metasrv::bench
