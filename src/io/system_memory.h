#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace metasrv::io {

// A bound on the memory of this process.
struct MemoryLimit {
  std::uint64_t bytes = 0;
  std::string source;                 // for messages, such as "RLIMIT_AS" or "cgroup limit /sys/fs/cgroup/memory.max"
  bool limits_address_space = false;  // the limit applies to virtual memory, not only to resident pages
};

// The memory that is available to this process.
struct SystemMemory {
  std::uint64_t ram_bytes = 0;
  // The smallest of the cgroup limits, RLIMIT_AS and RLIMIT_DATA. It is nullopt if none of them is below `ram_bytes`.
  std::optional<MemoryLimit> limit;
  // Set if an existing file could not be read, in which case `limit` may miss a cgroup limit.
  std::string error = {};
};

}  // namespace metasrv::io
