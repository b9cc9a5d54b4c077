#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace metasrv::client {

// A bound on the memory of this process.
struct MemoryLimit {
  std::uint64_t bytes = 0;
  std::string source;             // for the operator: "RLIMIT_AS", "cgroup limit /sys/fs/cgroup/memory.max"
  bool counts_addresses = false;  // not only the resident pages
};

// What the system gives this process.
struct SystemMemory {
  std::uint64_t ram_bytes = 0;
  std::optional<MemoryLimit> limit;  // the smallest of the cgroup limits, RLIMIT_AS and RLIMIT_DATA, if below the RAM
  std::string error = {};            // why `limit` may lack a cgroup limit; empty: all files were read or absent
};

[[nodiscard]] SystemMemory ReadSystemMemory();

// The text of a file; none when it cannot be read.
using FileReader = std::function<std::optional<std::string>(const std::string& path)>;

// The smallest memory limit of this process's cgroup (v1 or v2) and of its visible ancestors.
[[nodiscard]] std::optional<MemoryLimit> CgroupMemoryLimit(const FileReader& read);

}  // namespace metasrv::client
