#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

namespace metasrv::sm {

// The positions of `keys`, ordered by key. Several times as fast as a comparison sort if keys share long prefixes.
[[nodiscard]] std::vector<std::size_t> AscendingOrder(std::span<const std::string_view> keys);

}  // namespace metasrv::sm
