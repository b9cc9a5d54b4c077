#include "sim/cli/regressions.h"

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <fstream>
#include <optional>
#include <sstream>

#include "sim/cli/mutants.h"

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

void ReportRegression(const Regression& regression, const std::string& verdict) {
  std::printf("%s\n  %s\n", regression.line.c_str(), verdict.c_str());
  std::fflush(stdout);
}

// Runs `count` seeds with the planted bug enabled, starting at the regression's seed. Returns the first failure.
std::optional<SeedOutcome> FailureWithPlant(const Regression& regression, std::uint64_t count, std::uint64_t jobs) {
  SweepPlan plan = PlanOf(regression);
  plan.mutant = regression.plant;
  plan.count = count;
  plan.jobs = jobs;
  const SweepResult result = Sweep(plan);
  if (result.failures.empty()) return std::nullopt;
  return result.failures.front();
}

bool NamesKnownPlant(const Regression& regression) {
  return std::ranges::count(KnownMutants(), regression.plant, &Mutant::name) > 0;
}

bool Prove(const Regression& regression) {
  if (!NamesKnownPlant(regression)) {
    ReportRegression(regression, "UNPROVEN: it names no plant of sim/mutants");
    return false;
  }
  const std::optional<SeedOutcome> failure = FailureWithPlant(regression, 1, 1);
  ReportRegression(regression, failure ? "breaks \"" + failure->property + "\""
                                       : "UNPROVEN: it passes with its plant; run `scripts/renew-seeds`");
  return failure.has_value();
}

// Returns a seed that fails with the planted bug and passes without it. The regression's own seed is preferred.
// Errors: the reason why no such seed was found.
std::expected<std::uint64_t, std::string> ProvingSeed(Regression regression, std::uint64_t jobs) {
  if (!NamesKnownPlant(regression)) return std::unexpected("it names no plant of sim/mutants");
  std::optional<SeedOutcome> failure = FailureWithPlant(regression, 1, 1);
  if (!failure) failure = FailureWithPlant(regression, kReplacementSeedsMax, jobs);
  if (!failure) {
    return std::unexpected(std::to_string(kReplacementSeedsMax) +
                           " seeds pass with its plant; change its options so that they reach the bug");
  }
  regression.run.seed = failure->seed;
  if (!Sweep(PlanOf(regression)).failures.empty()) {
    return std::unexpected("seed " + std::to_string(failure->seed) + " fails without the plant too; fix that first");
  }
  return failure->seed;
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

bool ProveRegressions(const std::vector<Regression>& regressions) {
  bool are_proven = true;
  for (const Regression& regression : regressions) are_proven &= Prove(regression);
  return are_proven;
}

bool RenewRegressions(const std::string& path, const std::vector<Regression>& regressions, std::uint64_t jobs) {
  std::string text = (std::ostringstream() << std::ifstream(path).rdbuf()).str();
  std::size_t renewed = 0;
  std::size_t lost = 0;
  for (const Regression& regression : regressions) {
    const auto seed = ProvingSeed(regression, jobs);
    if (!seed) {
      ++lost;
      ReportRegression(regression, "NOT RENEWED: " + seed.error());
    } else if (*seed != regression.run.seed) {
      ++renewed;
      const std::string old_word = "seed=" + std::to_string(regression.run.seed);
      const std::string new_word = "seed=" + std::to_string(*seed);
      text.replace(text.find(old_word, text.find(regression.line)), old_word.size(), new_word);
      if (!(std::ofstream(path) << text << std::flush)) {
        ReportRegression(regression, "cannot write " + path);
        return false;
      }
      ReportRegression(regression, "now has " + new_word);
    }
  }
  std::printf("%zu regressions, %zu renewed, %zu not renewed\n", regressions.size(), renewed, lost);
  return lost == 0;
}

}  // namespace metasrv::sim
