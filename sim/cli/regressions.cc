#include "sim/cli/regressions.h"

#include <charconv>
#include <cstdio>
#include <fstream>
#include <sstream>

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kReplacementSeedsMax = 10'000;

SweepPlan PlanOf(const Regression& regression) {
  SweepPlan plan;
  plan.first = regression.run.seed;
  plan.overrides = regression.run.overrides;
  plan.count = plan.jobs = 1;
  plan.quiet = plan.stop_at_failure = true;
  return plan;
}

bool Prove(const Regression& regression, std::uint64_t jobs) {
  const auto say = [&](const std::string& text) { std::printf("%s\n  %s\n", regression.line.c_str(), text.c_str()); };
  if (regression.plant.empty()) return say("UNPROVEN: it names no plant"), false;
  SweepPlan plan = PlanOf(regression);
  plan.mutant = regression.plant;
  if (const SweepResult result = Sweep(plan); !result.failures.empty()) {
    return say("breaks \"" + result.failures.front().property + "\""), true;
  }
  plan.count = kReplacementSeedsMax;
  plan.jobs = jobs;
  const SweepResult result = Sweep(plan);
  say("UNPROVEN: it passes with its plant. " +
      (result.failures.empty() ? "So do the next seeds: the simulator has lost this situation."
                               : "Use seed=" + std::to_string(result.failures.front().seed) + "."));
  return false;
}

}  // namespace

std::expected<std::vector<Regression>, std::string> ReadRegressions(const std::string& path) {
  std::ifstream file(path);
  if (!file) return std::unexpected("cannot read " + path);
  std::vector<Regression> regressions;
  for (std::string line; std::getline(file, line);) {
    std::istringstream words(line.substr(0, line.find('#')));
    Regression regression{line, {.seed = 0}};
    for (std::string word; words >> word;) {
      const char* const end = word.data() + word.size();
      if (word.starts_with("plant=")) {
        regression.plant = word.substr(6);
      } else if (!word.starts_with("seed=")) {
        regression.run.overrides.push_back(word);
      } else if (std::from_chars(word.data() + 5, end, regression.run.seed).ptr != end) {
        return std::unexpected("not a seed: " + word);
      }
    }
    if (words.str().contains("seed=")) regressions.push_back(std::move(regression));
  }
  return regressions;
}

std::vector<SeedOutcome> RunRegressions(const std::vector<Regression>& regressions) {
  std::vector<SeedOutcome> failures;
  for (const Regression& regression : regressions) {
    const SweepResult result = Sweep(PlanOf(regression));
    for (const SeedOutcome& failure : result.failures) {
      std::printf("REGRESSION %s\n  %s: %s\n", regression.line.c_str(), failure.property.c_str(),
                  failure.detail.c_str());
      failures.push_back(failure);
    }
  }
  std::printf("%zu regressions run, %zu fail\n", regressions.size(), failures.size());
  return failures;
}

bool ProveRegressions(const std::vector<Regression>& regressions, std::uint64_t jobs) {
  bool are_proven = true;
  for (const Regression& regression : regressions) are_proven &= Prove(regression, jobs);
  return are_proven;
}

}  // namespace metasrv::sim
