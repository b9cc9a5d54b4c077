#pragma once

#include <functional>
#include <optional>
#include <string>

#include "io/system_memory.h"

namespace metasrv::io {

[[nodiscard]] SystemMemory ReadSystemMemory();

// Returns the text of a file, or nullopt if the file cannot be read.
using FileReader = std::function<std::optional<std::string>(const std::string& path)>;

// Returns the smallest memory limit of this process's cgroup (v1 or v2) and of its visible ancestors.
[[nodiscard]] std::optional<MemoryLimit> CgroupMemoryLimit(const FileReader& read);

}  // namespace metasrv::io
