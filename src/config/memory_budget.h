#pragma once

#include <cstdint>
#include <string>

#include "config/config.h"
#include "io/real/host/memory_limit.h"

namespace metasrv::config {

// A node's memory budget and its division into limits, in bytes unless noted (config-and-cli.md §2.8).
struct MemoryPlan {
  std::uint64_t budget = 0;
  std::string source = {};  // where the budget comes from, as text for the operator

  std::uint64_t block_cache = 0;
  std::uint64_t row_table = 0;  // the size of each of the two row tables
  std::uint64_t log_cache = 0;
  std::uint64_t watches = 0;
  std::uint64_t pending_writes = 0;
  std::uint64_t peer_queue = 0;  // the send queue of each peer
  std::uint64_t top = 0;         // the open calls that `top` tracks
  // These two are 0 if the archive is off:
  std::uint64_t archive = 0;         // all buffers of the archiver
  std::uint64_t archive_object = 0;  // the entries of one log object
  // For each gRPC port:
  std::uint64_t intake = 0;   // partly received requests
  std::uint64_t decoded = 0;  // large requests that are being served
  std::uint64_t answers = 0;  // responses that clients have not read yet
  std::uint64_t calls = 0;    // the number of concurrent calls
  // For the process:
  std::uint64_t connections = 0;    // the number of connections
  std::uint64_t large_request = 0;  // the size of the largest write or JSON text
};

// Divides `budget`. Every share grows with the budget, and the block cache gets the remainder.
[[nodiscard]] MemoryPlan DivideMemory(std::uint64_t budget);

// The budget is `memory_budget`, or else the smaller of the system's limit and a quarter of the RAM. Keys that the
// operator has set replace their shares. The archive takes its share from the block cache, which
// then gets at most 192 MiB.
[[nodiscard]] MemoryPlan PlanMemory(const Config& config, const io::SystemMemory& system);

// Describes the plan in one line for the log.
[[nodiscard]] std::string ToString(const MemoryPlan& plan);

// Returns the configured request limits. If `txn_operations_max` is raised, the unset limits on conditions, expressions
// and branches rise with it, so that a configuration from before those limits existed still allows its large
// transactions.
[[nodiscard]] server::RequestLimits RequestLimitsOf(const Config& config, const MemoryPlan& plan);

}  // namespace metasrv::config
