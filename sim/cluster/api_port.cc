#include "sim/cluster/api_port.h"

namespace metasrv::sim {

server::RequestLimits ApiRequestLimits(const RunOptions& options) {
  return {.key_bytes_max = 200,
          .value_bytes_max = options.api_value_bytes,
          .txn_operations_max = 150,
          .txn_conditions_max = 200,
          .txn_expressions_max = 200,
          .txn_branches_max = 10};
}

std::size_t ApiMessageBytesMax(const RunOptions& options) {
  return (std::size_t{256} << 10U) + options.api_value_bytes;
}

Endpoint ApiEndpointOf(NodeId id) { return {"n" + std::to_string(id.value()), 9191}; }

}  // namespace metasrv::sim
