#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "sim/cli/situation.h"

#include "sim/world/run.h"

namespace metasrv::sim {

// page.html, in which "@RUN@" stands for the run.
extern const std::string_view kPage;

// A run with everything that the page shows, as JSON. It happens in a process of its own, so that one that dies is
// shown, too. `is_live`: the page can ask for other runs. Errors: an option is wrong.
[[nodiscard]] std::expected<std::string, std::string> RunForPage(const SavedRun& situation, const std::string& mutant,
                                                                 bool is_live);

// The page with that run in it.
[[nodiscard]] std::string PageWith(const std::string& run);

}  // namespace metasrv::sim
