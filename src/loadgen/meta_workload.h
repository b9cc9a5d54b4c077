#pragma once

#include "loadgen/workload.h"

namespace metasrv::loadgen {

// Databend's meta service (grpc-api.md), with the operations of metabench.md.
[[nodiscard]] Protocol MetaProtocol();

}  // namespace metasrv::loadgen
