#include "sim/cli/saved_run.h"

#include <charconv>
#include <fstream>
#include <iterator>
#include <sstream>

#include "common/result.h"

namespace metasrv::sim {
namespace {

constexpr std::string_view kRun = "run ";
constexpr std::string_view kOnly = "only";
constexpr std::string_view kSeed = "seed=";

// Parses the line that starts with "run ". Errors: the line has no seed.
std::expected<void, std::string> ParseRun(const std::string& line, SavedRun& saved_run) {
  std::istringstream words(line.substr(kRun.size()));
  std::string word;
  words >> word;
  const char* end = word.data() + word.size();
  const bool is_seed =
      word.starts_with(kSeed) && std::from_chars(word.data() + kSeed.size(), end, saved_run.seed).ptr == end;
  if (!is_seed) return std::unexpected("not a seed: " + word);
  while (words >> word) saved_run.overrides.push_back(word);
  return {};
}

}  // namespace

std::expected<RunOptions, std::string> OptionsOf(const SavedRun& saved_run) {
  RunOptions options = DeriveOptions(saved_run.seed);
  for (const std::string& assignment : saved_run.overrides) {
    RETURN_IF_ERROR(Override(options, assignment));
  }
  return options;
}

std::string RegressionLine(std::uint64_t seed, const std::vector<std::string>& overrides) {
  std::string line = "seed=" + std::to_string(seed);
  for (const std::string& assignment : overrides) line += " " + assignment;
  return line;
}

std::string FormatSavedRun(const SavedRun& saved_run, const std::string& comment) {
  std::string text =
      "# " + comment + "\n" + std::string(kRun) + RegressionLine(saved_run.seed, saved_run.overrides) + "\n";
  if (saved_run.schedule.only) text += std::string(kOnly) + "\n";
  return text + io::FormatSchedule(saved_run.schedule.decisions);
}

std::expected<SavedRun, std::string> ReadSavedRun(const std::string& path) {
  std::ifstream file(path);
  if (!file) return std::unexpected("cannot read " + path);
  SavedRun saved_run{.seed = 0};
  std::string decisions;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(kRun)) {
      RETURN_IF_ERROR(ParseRun(line, saved_run));
      line.clear();
    } else if (line == kOnly) {
      saved_run.schedule.only = true;
      line.clear();
    }
    decisions += line + "\n";
  }
  auto schedule = io::ParseSchedule(decisions);
  if (!schedule) return std::unexpected(path + ", " + schedule.error());
  saved_run.schedule.decisions = std::move(*schedule);
  return saved_run;
}

}  // namespace metasrv::sim
