#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

namespace metasrv::sm {

// Returns the positions of `keys` in ascending key order. This radix sort is several times as fast as a comparison sort
// if the keys share long prefixes.
[[nodiscard]] std::vector<std::size_t> AscendingOrder(std::span<const std::string_view> keys);

}  // namespace metasrv::sm
