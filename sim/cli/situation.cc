#include "sim/cli/situation.h"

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

// Errors: it has no seed.
std::expected<void, std::string> ParseRun(const std::string& line, SavedRun& situation) {
  std::istringstream words(line.substr(kRun.size()));
  std::string word;
  words >> word;
  const char* end = word.data() + word.size();
  const bool is_seed =
      word.starts_with(kSeed) && std::from_chars(word.data() + kSeed.size(), end, situation.seed).ptr == end;
  if (!is_seed) return std::unexpected("not a seed: " + word);
  while (words >> word) situation.overrides.push_back(word);
  return {};
}

}  // namespace

std::expected<RunOptions, std::string> OptionsOf(const SavedRun& situation) {
  RunOptions options = DeriveOptions(situation.seed);
  for (const std::string& assignment : situation.overrides) {
    RETURN_IF_ERROR(Override(options, assignment));
  }
  return options;
}

std::string RegressionLine(std::uint64_t seed, const std::vector<std::string>& overrides) {
  std::string line = "seed=" + std::to_string(seed);
  for (const std::string& assignment : overrides) line += " " + assignment;
  return line;
}

std::string FormatSituation(const SavedRun& situation, const std::string& comment) {
  std::string text =
      "# " + comment + "\n" + std::string(kRun) + RegressionLine(situation.seed, situation.overrides) + "\n";
  if (situation.schedule.only) text += std::string(kOnly) + "\n";
  return text + io::FormatSchedule(situation.schedule.decisions);
}

std::expected<SavedRun, std::string> ReadSituation(const std::string& path) {
  std::ifstream file(path);
  if (!file) return std::unexpected("cannot read " + path);
  SavedRun situation{.seed = 0};
  std::string decisions;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(kRun)) {
      RETURN_IF_ERROR(ParseRun(line, situation));
      line.clear();
    } else if (line == kOnly) {
      situation.schedule.only = true;
      line.clear();
    }
    decisions += line + "\n";
  }
  auto schedule = io::ParseSchedule(decisions);
  if (!schedule) return std::unexpected(path + ", " + schedule.error());
  situation.schedule.decisions = std::move(*schedule);
  return situation;
}

}  // namespace metasrv::sim
