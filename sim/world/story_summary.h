#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "io/sim/trace_ring.h"

namespace metasrv::sim {

// Begins the line of the story with which a fault announces itself.
inline constexpr std::string_view kFaultPrefix = "fault: ";

// Returns at most `lines_max` lines of text, one for each moment of `story`. If there are more moments, the most
// frequent kinds are left out and counted in the last line, because a rare event explains more. The last few moments
// always stay. Requires: lines_max >= 10.
[[nodiscard]] std::vector<std::string> SummarizeStory(const std::vector<io::StoryLine>& story, std::size_t lines_max);

}  // namespace metasrv::sim
