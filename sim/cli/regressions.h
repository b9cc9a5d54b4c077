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

// Whether each one fails with its plant. For one that does not, prints a later seed that does.
[[nodiscard]] bool ProveRegressions(const std::vector<Regression>& regressions, std::uint64_t jobs);

}  // namespace metasrv::sim
