#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "sim/cli/saved_run.h"

#include "sim/runs/run.h"

namespace metasrv::sim {

// The text of page.html, in which "@RUN@" is the placeholder for the JSON of a run.
extern const std::string_view kPage;

// Executes a run and returns everything that the HTML page shows, as JSON. The run happens in a child process, so that
// a run that crashes can be shown too. `is_live` means that a server lets the page request further runs.
// Errors: an option is invalid.
[[nodiscard]] std::expected<std::string, std::string> RunForPage(const SavedRun& saved_run, const std::string& mutant,
                                                                 bool is_live);

// Returns the HTML page with the JSON `run` embedded.
[[nodiscard]] std::string PageWith(const std::string& run);

}  // namespace metasrv::sim
