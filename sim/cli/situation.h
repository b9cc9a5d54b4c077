#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "sim/world/run.h"

namespace metasrv::sim {

// One run as a file that replays alone: the seed, the options that differ from what it gives, and the decisions.
struct SavedRun {
  std::uint64_t seed = 1;
  std::vector<std::string> overrides = {};  // "name=value"
  Schedule schedule = {};
};

// Errors: an override is wrong.
[[nodiscard]] std::expected<RunOptions, std::string> OptionsOf(const SavedRun& situation);

// The line of a file of regressions that runs the same again, but for a schedule.
[[nodiscard]] std::string RegressionLine(std::uint64_t seed, const std::vector<std::string>& overrides);

// "run seed=1 name=value ...", "only" when nothing happens by chance but what is listed, then one decision per line.
[[nodiscard]] std::string FormatSituation(const SavedRun& situation, const std::string& comment);
// Also takes a file of decisions alone; then the seed is 0. Errors: the file or what is wrong in it.
[[nodiscard]] std::expected<SavedRun, std::string> ReadSituation(const std::string& path);

}  // namespace metasrv::sim
