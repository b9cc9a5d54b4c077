#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "sim/cli/situation.h"
#include "sim/cli/sweep.h"

namespace metasrv::sim {

// A line "seed=N [name=value ...] [plant=NAME] # what it once broke".
struct Regression {
  std::string line;
  SavedRun run = {};
  std::string plant = {};  // of sim/mutants, which brings the bug back
};

// Errors: the file, or the word that is wrong.
[[nodiscard]] std::expected<std::vector<Regression>, std::string> ReadRegressions(const std::string& path);

// Prints and returns those that fail.
[[nodiscard]] std::vector<SeedOutcome> RunRegressions(const std::vector<Regression>& regressions);

// Whether each one fails with its plant.
[[nodiscard]] bool ProveRegressions(const std::vector<Regression>& regressions);

// Rewrites the file at `path`, which `regressions` were read from: each one that passes with its plant gets a later
// seed that fails with it. Whether all are proven afterwards.
[[nodiscard]] bool RenewRegressions(const std::string& path, const std::vector<Regression>& regressions,
                                    std::uint64_t jobs);

}  // namespace metasrv::sim
