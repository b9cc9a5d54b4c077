#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "io/sim/trace_ring.h"

namespace metasrv::sim {

// The prefix of the line with which a fault announces itself in the story, the list of a run's notable events.
inline constexpr std::string_view kFaultPrefix = "fault: ";

// Returns at most `lines_max` lines, one for each point in time in `story`. If there are more, the most frequent kinds
// of events are left out and counted in the last line, because a rare event explains more. The last few events always
// stay. Requires: lines_max >= 10.
[[nodiscard]] std::vector<std::string> SummarizeStory(const std::vector<io::StoryLine>& story, std::size_t lines_max);

}  // namespace metasrv::sim
