#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "sim/runs/run.h"

namespace metasrv::sim {

// Everything that is needed to replay a run: the seed, the options that override what the seed draws, and the pinned
// random decisions.
struct SavedRun {
  std::uint64_t seed = 1;
  std::vector<std::string> overrides = {};  // "name=value"
  Schedule schedule = {};
};

// Derives the options from the seed and applies the overrides. Errors: an override is invalid.
[[nodiscard]] std::expected<RunOptions, std::string> OptionsOf(const SavedRun& saved_run);

// Returns the line of a regression file that repeats this run. Such a line cannot hold pinned decisions.
[[nodiscard]] std::string RegressionLine(std::uint64_t seed, const std::vector<std::string>& overrides);

// Returns the text of the file. It has the line "run seed=1 name=value ...", then the line "only" if no random event
// but the listed ones may happen, and then one decision per line.
[[nodiscard]] std::string FormatSavedRun(const SavedRun& saved_run, const std::string& comment);
// Also accepts a file that has only decisions, in which case the seed is 0.
// Errors: the file cannot be read, or is malformed.
[[nodiscard]] std::expected<SavedRun, std::string> ReadSavedRun(const std::string& path);

}  // namespace metasrv::sim
