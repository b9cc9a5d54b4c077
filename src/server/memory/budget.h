#pragma once

#include <cstdint>
#include <string>

#include "client/memory_limit.h"
#include "server/config/config.h"

namespace metasrv::server {

// The memory of a node, in bytes, and the limits that follow from it (config-and-cli.md §2.8).
struct MemoryPlan {
  std::uint64_t budget = 0;
  std::string source = {};  // of the budget, for the operator

  std::uint64_t block_cache = 0;
  std::uint64_t row_table = 0;  // each of two
  std::uint64_t log_cache = 0;
  std::uint64_t watches = 0;
  std::uint64_t pending_writes = 0;
  std::uint64_t peer_queue = 0;  // for each peer
  std::uint64_t top = 0;         // the open calls that `top` follows
  // 0 while the archive is off:
  std::uint64_t archive = 0;         // all its buffers
  std::uint64_t archive_object = 0;  // the entries of one log object
  // For each gRPC port:
  std::uint64_t intake = 0;   // requests that are arriving
  std::uint64_t decoded = 0;  // large requests that are being served
  std::uint64_t answers = 0;  // that clients have not read
  std::uint64_t calls = 0;    // a count
  // For the process:
  std::uint64_t connections = 0;    // a count
  std::uint64_t large_request = 0;  // one write, or one JSON text
};

// Divides `budget`. Every share grows with it, and the block cache gets what the others leave.
[[nodiscard]] MemoryPlan DivideMemory(std::uint64_t budget);

// The budget is `memory_budget`, or else the smaller of the system's limit and a quarter of the RAM. Keys that the
// operator has set replace their shares. The archive takes its share from the block cache.
[[nodiscard]] MemoryPlan PlanMemory(const Config& config, const client::SystemMemory& system);

// One line for the log.
[[nodiscard]] std::string ToString(const MemoryPlan& plan);

// The configured limits of requests. Limits on the parts of a transaction that are not set rise with
// `txn_operations_max`: a configuration that allowed larger transactions before they existed still does.
[[nodiscard]] RequestLimits RequestLimitsOf(const Config& config, const MemoryPlan& plan);

}  // namespace metasrv::server
