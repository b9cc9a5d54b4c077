#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "sim/cli/saved_run.h"
#include "sim/cli/sweep.h"

namespace metasrv::sim {

// One line of a regression file: "seed=N [name=value ...] [plant=NAME] # what it once broke".
struct Regression {
  std::string line;
  SavedRun run = {};
  std::string plant = {};  // the planted bug in sim/mutants that reintroduces the original bug
};

// Errors: the file cannot be read, or a seed is malformed.
[[nodiscard]] std::expected<std::vector<Regression>, std::string> ReadRegressions(const std::string& path);

// Runs each regression without its planted bug. Prints and returns the failures.
[[nodiscard]] std::vector<SeedOutcome> RunRegressions(const std::vector<Regression>& regressions);

// Returns whether every regression fails when its planted bug is enabled.
[[nodiscard]] bool ProveRegressions(const std::vector<Regression>& regressions);

// Rewrites the file at `path`, which `regressions` were read from. A regression that passes despite its planted bug
// gets a later seed that fails with that bug. Returns whether every regression detects its bug afterwards.
[[nodiscard]] bool RenewRegressions(const std::string& path, const std::vector<Regression>& regressions,
                                    std::uint64_t jobs);

}  // namespace metasrv::sim
