#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace metasrv::sim {

// Returns the names of all counters of Probes: the situations, then the limits, then what each fault counts.
[[nodiscard]] const std::vector<std::string_view>& ProbeNames();

// Returns whether the name at `index` is that of a limit.
[[nodiscard]] bool IsLimit(std::size_t index);

}  // namespace metasrv::sim
