// metasim: runs production nodes in a simulated world, hurts them and judges what they do. See
// docs/internals/simulation.md.

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <cstdio>
#include <expected>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "common/check.h"
#include "sim/cli/mutants.h"
#include "sim/cli/page.h"
#include "sim/cli/regressions.h"
#include "sim/cli/report.h"
#include "sim/cli/serve.h"
#include "sim/cli/shrink.h"
#include "sim/cli/situation.h"
#include "sim/cli/sweep.h"
#include "sim/world/run.h"

namespace metasrv::sim {
namespace {

constexpr int kUsageError = 64;
constexpr std::uint64_t kMutantSeedsMax = 10'000;
constexpr const char* kNoMutants = "this build has no planted bugs; use the preset mutants";

constexpr std::string_view kUsage = R"(usage: metasim [flags]
  --seed N            run one seed and print everything about it
  --seeds N           run N seeds; --first K: the first one (1); --jobs J: processes (1)
  --fail-fast         with --seeds: stop at the first failure
  --twice             with --seeds: run a tenth again, elsewhere; with --seed: run it twice
  --set NAME=VALUE    override one derived option; may be repeated
  --faults            list every fault with its options
  --shrink            with --seed: find the smallest run that breaks the same property, and write it to the file of --record
  --trace             print the whole story of the run
  --html FILE         with --seed or --shrink: a page that shows the run; with --seeds: a directory for those that fail
  --serve PORT        a page on this port of the loopback interface, on which every click makes another run (0: any port)
  --keep FILE         with --shrink: append the options to this file of regressions; with --serve: those kept on the page
  --until-event N     stop after N events
  --record FILE       write the decisions of the run as a schedule
  --schedule FILE     fix these decisions instead of drawing them; what --shrink wrote runs without --seed
  --regressions FILE  run every line of the file; with --mutants: each must fail with its plant
  --renew             with --regressions: replace each seed that no longer fails with its plant (mutants build only)
  --mutant NAME,...   switch planted bugs on (mutants build only)
  --mutants           find every planted bug, or only the one of --mutant; --seeds limits the search (10000)
  --ctest-summary     no progress lines
  --help              this text
exit code: 0 passed, 1 correctness, 2 liveness, 3 nondeterminism, 4 crash, 64 usage
)";

struct Flags {
  std::optional<std::uint64_t> seed;
  SweepPlan plan;
  bool sweep = false;
  bool mutants = false;
  bool renew = false;
  bool shrink = false;
  bool trace = false;
  bool keeps = false;
  bool faults = false;
  bool help = false;
  std::uint64_t until_event = 0;
  std::string record;
  Schedule schedule;
  std::string regressions;
  std::string worker;
  std::string html;
  std::string keep = "sim/seeds/regressions.txt";
  std::optional<std::uint64_t> port;
};

using Parsed = std::expected<Flags, std::string>;

bool ParseNumber(std::string_view text, std::uint64_t& number) {
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  return parsed.ec == std::errc() && parsed.ptr == text.data() + text.size();
}

// Takes one flag and its value, if it wants one. False: there is no such flag or its value is wrong.
bool TakeSwitch(std::string_view name, Flags& flags) {
  if (name == "--twice") return flags.plan.twice = true;
  if (name == "--fail-fast") return flags.plan.stop_at_failure = true;
  if (name == "--trace") return flags.trace = true;
  if (name == "--mutants") return flags.mutants = true;
  if (name == "--renew") return flags.renew = true;
  if (name == "--faults") return flags.faults = true;
  if (name == "--shrink") return flags.shrink = true;
  if (name == "--help" || name == "-h") return flags.help = true;
  if (name == "--ctest-summary") return flags.plan.quiet = true;
  return false;
}

bool TakeValue(std::string_view name, const std::string& value, Flags& flags) {
  if (name == "--seed") return ParseNumber(value, flags.seed.emplace());
  if (name == "--seeds") return flags.sweep = ParseNumber(value, flags.plan.count);
  if (name == "--first") return ParseNumber(value, flags.plan.first);
  if (name == "--jobs") return ParseNumber(value, flags.plan.jobs) && flags.plan.jobs > 0;
  if (name == "--until-event") return ParseNumber(value, flags.until_event);
  if (name == "--set") return flags.plan.overrides.push_back(value), true;
  if (name == "--record") return flags.record = value, true;
  if (name == "--schedule") return flags.plan.schedule = value, true;
  if (name == "--regressions") return flags.regressions = value, true;
  if (name == "--mutant") return flags.plan.mutant = value, true;
  if (name == "--worker") return flags.worker = value, true;
  if (name == "--html") return flags.html = value, true;
  if (name == "--keep") return flags.keep = value, flags.keeps = true;
  if (name == "--serve") return ParseNumber(value, flags.port.emplace()) && *flags.port <= UINT16_MAX;
  return false;
}

// The file may say which run its decisions are for.
std::expected<void, std::string> TakeSchedule(Flags& flags) {
  auto situation = ReadSituation(flags.plan.schedule);
  if (!situation) return std::unexpected(situation.error());
  flags.schedule = std::move(situation->schedule);
  if (flags.seed || situation->seed == 0) return {};
  flags.seed = situation->seed;
  flags.plan.overrides.insert(flags.plan.overrides.begin(), situation->overrides.begin(), situation->overrides.end());
  return {};
}

Parsed ParseFlags(const std::vector<std::string>& arguments) {
  Flags flags;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    if (TakeSwitch(arguments[i], flags)) continue;
    if (i + 1 == arguments.size()) return std::unexpected(arguments[i]);
    if (!TakeValue(arguments[i], arguments[i + 1], flags)) return std::unexpected(arguments[i]);
    ++i;
  }
  if (flags.plan.schedule.empty()) return flags;
  if (auto taken = TakeSchedule(flags); !taken) return std::unexpected(taken.error());
  return flags;
}

std::string MutantFlag(const Flags& flags) { return flags.plan.mutant.empty() ? "" : " --mutant " + flags.plan.mutant; }

int Complain(const std::string& what) {
  std::fprintf(stderr, "metasim: %s\n%s", what.c_str(), std::string(kUsage).c_str());
  return kUsageError;
}

SavedRun SituationOf(const Flags& flags) { return {*flags.seed, flags.plan.overrides, flags.schedule}; }

RunExtras ExtrasOf(const Flags& flags) {
  RunExtras extras;
  extras.schedule = flags.schedule;
  extras.until_event = flags.until_event;
  if (!flags.record.empty()) extras.record = io::Recording::kAll;
  if (flags.trace) extras.trace_lines_max = std::size_t{1} << 20;
  return extras;
}

// What a failed CHECK of a single run prints before the process dies.
std::string report_of_crash;
void OnCheckFailed(std::string_view message) {
  std::printf("\nFAILED: crash\n  here:     %s\n  what happened last:\n", std::string(message).c_str());
  for (const std::string& line : StoryOfRunUnderWay(60)) std::printf("    %s\n", line.c_str());
  std::printf("  replay:   %s\n", report_of_crash.c_str());
  std::fflush(stdout);
  std::_Exit(static_cast<int>(FailureClass::kCrash));
}

int RunOne(const Flags& flags) {
  const auto options = OptionsOf(SituationOf(flags));
  if (!options) return Complain(options.error());
  const RunExtras extras = ExtrasOf(flags);
  const std::string mutant = MutantFlag(flags);
  std::printf("seed %llu\n%s", static_cast<unsigned long long>(*flags.seed), OptionsText(*options).c_str());
  std::fflush(stdout);
  report_of_crash = ReplayCommand(*options, mutant) + " --trace";
  SetCheckFailureHook(OnCheckFailed);
  const RunResult result = Run(*options, extras);
  if (!flags.record.empty()) std::ofstream(flags.record) << io::FormatSchedule(result.decisions);
  if (flags.trace && !result.failure) {
    for (const std::string& line : result.story) std::printf("%s\n", line.c_str());
  }
  if (result.failure) {
    std::printf("%s", FailureText(*options, result, mutant).c_str());
    return static_cast<int>(result.failure->failure_class);
  }
  std::printf("%s%s", SuccessText(result).c_str(), ProbesText(result.probes).c_str());
  if (flags.plan.twice && Run(*options, extras).digest != result.digest) {
    std::printf("FAILED: the second run has another digest\n");
    return static_cast<int>(FailureClass::kNondeterminism);
  }
  return 0;
}

// False, and the reason was printed: it could not be made.
bool WritePage(const std::string& path, const SavedRun& situation, const std::string& mutant) {
  const auto run = RunForPage(situation, mutant, false);
  std::ofstream file(path);
  if (run) file << PageWith(*run) << std::flush;
  if (run && file) return std::printf("the run as a page: %s\n", path.c_str()) > 0;
  std::fprintf(stderr, "metasim: no page at %s: %s\n", path.c_str(),
               run ? "it can not be written" : run.error().c_str());
  return false;
}

int ShrinkOne(const Flags& flags) {
  const ShrinkResult result = Shrink(SituationOf(flags), flags.plan.mutant);
  const SavedRun& smallest = result.smallest;
  if (result.property.empty()) {
    std::printf("seed %llu passes: nothing to shrink\n", static_cast<unsigned long long>(*flags.seed));
    return 0;
  }
  const std::string path = flags.record.empty() ? "seed-" + std::to_string(*flags.seed) + ".schedule" : flags.record;
  std::ofstream(path) << FormatSituation(smallest, result.property);
  std::printf(
      "after %llu runs, still \"%s\", with %zu options changed and %zu chances that come true\nreplay: metasim "
      "--schedule %s%s\n",
      static_cast<unsigned long long>(result.runs), result.property.c_str(), smallest.overrides.size(),
      smallest.schedule.decisions.size(), path.c_str(), MutantFlag(flags).c_str());
  if (flags.keeps) {
    std::ofstream(flags.keep, std::ios::app)
        << RegressionLine(smallest.seed, smallest.overrides)
        << (flags.plan.mutant.empty() ? "" : " plant=" + flags.plan.mutant) << " # " << result.property << "\n";
    std::printf("its options are a line of %s\n", flags.keep.c_str());
  }
  if (!flags.html.empty() && !WritePage(flags.html, smallest, flags.plan.mutant)) return 1;
  return static_cast<int>(FailureClass::kCorrectness);
}

int WorstOf(const std::vector<SeedOutcome>& failures) {
  int worst = 0;
  for (const SeedOutcome& failure : failures) {
    if (worst == 0 || failure.exit_code < worst) worst = failure.exit_code;
  }
  return worst;
}

int RunSweep(const Flags& flags) {
  const SweepResult result = Sweep(flags.plan);
  std::printf("%s%s%s", SummaryText(result).c_str(), ProbesText(result.probes).c_str(), RareText(result).c_str());
  const std::string mutant = MutantFlag(flags);
  for (std::size_t i = 0; i < result.failures.size() && i < 20; ++i) {
    const SavedRun failed{result.failures[i].seed, flags.plan.overrides};
    std::printf("replay: %s\n", ReplayCommand(*OptionsOf(failed), mutant).c_str());
    if (flags.html.empty()) continue;
    WritePage(flags.html + "/seed-" + std::to_string(failed.seed) + ".html", failed, flags.plan.mutant);
  }
  return WorstOf(result.failures);
}

int FindMutants(const Flags& flags) {
  if (KnownMutants().empty()) return Complain(kNoMutants);
  int missed = 0;
  for (const Mutant& mutant : KnownMutants()) {
    if (!flags.plan.mutant.empty() && flags.plan.mutant != mutant.name) continue;
    SweepPlan plan = flags.plan;
    plan.mutant = mutant.name;
    plan.count = flags.sweep ? flags.plan.count : kMutantSeedsMax;
    plan.stop_at_failure = true;
    plan.quiet = true;
    const SweepResult result = Sweep(plan);
    if (result.failures.empty()) {
      ++missed;
      std::printf("%s  SURVIVED %llu seeds  (%s)\n", std::string(mutant.name).c_str(),
                  static_cast<unsigned long long>(result.seeds), std::string(mutant.bug).c_str());
    } else {
      const SeedOutcome& kill = result.failures.front();
      std::printf("%s  seed %llu, %llu seeds run, by \"%s\"  (%s)\n", std::string(mutant.name).c_str(),
                  static_cast<unsigned long long>(kill.seed), static_cast<unsigned long long>(result.seeds),
                  kill.property.c_str(), std::string(mutant.bug).c_str());
    }
    std::fflush(stdout);
  }
  return missed == 0 ? 0 : static_cast<int>(FailureClass::kCorrectness);
}

int RunRegressionFile(const Flags& flags) {
  const auto regressions = ReadRegressions(flags.regressions);
  if (!regressions) return Complain(regressions.error());
  if (!flags.mutants && !flags.renew) return WorstOf(RunRegressions(*regressions));
  if (KnownMutants().empty()) return Complain(kNoMutants);
  constexpr int kUnproven = static_cast<int>(FailureClass::kCorrectness);
  if (flags.renew) return RenewRegressions(flags.regressions, *regressions, flags.plan.jobs) ? 0 : kUnproven;
  return ProveRegressions(*regressions) ? 0 : kUnproven;
}

int Work(const Flags& flags) {
  std::istringstream words(flags.worker);
  std::uint64_t first = 0;
  std::uint64_t stride = 1;
  std::uint64_t end = 0;
  char comma = 0;
  words >> first >> comma >> stride >> comma >> end;
  return SweepWorker(first, stride, end, flags.plan.overrides, flags.schedule);
}

int Main(const std::vector<std::string>& arguments) {
  const Parsed flags = ParseFlags(arguments);
  if (!flags) return Complain("wrong flag or value: " + flags.error());
  if (flags->help) return std::printf("%s", std::string(kUsage).c_str()) > 0 ? 0 : 1;
  std::istringstream mutants(flags->plan.mutant);
  for (std::string name; std::getline(mutants, name, ',');) {
    if (!ActivateMutant(name)) return Complain("this build has no planted bug " + name + "; see sim/mutants/README.md");
  }
  if (!flags->worker.empty()) return Work(*flags);
  if (flags->faults) return std::printf("%s", FaultsText().c_str()) > 0 ? 0 : 1;
  if (!flags->regressions.empty()) return RunRegressionFile(*flags);
  if (flags->mutants) return FindMutants(*flags);
  if (flags->port) {
    return Serve({static_cast<std::uint16_t>(*flags->port), flags->seed.value_or(1), flags->plan.overrides,
                  flags->plan.mutant, flags->keep});
  }
  if (flags->seed && flags->shrink) return ShrinkOne(*flags);
  if (flags->seed && !flags->html.empty() && !WritePage(flags->html, SituationOf(*flags), flags->plan.mutant)) {
    return kUsageError;
  }
  if (flags->seed) return RunOne(*flags);
  if (flags->sweep) return RunSweep(*flags);
  return Complain("nothing to do");
}

}  // namespace
}  // namespace metasrv::sim

int main(int argc, char** argv) { return metasrv::sim::Main(std::vector<std::string>(argv + 1, argv + argc)); }
