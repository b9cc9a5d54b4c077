// metasim: runs production nodes in a simulated world, hurts them and judges what they do. See
// docs/internals/simulation.md.

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <cstdio>
#include <expected>
#include <fstream>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "common/check.h"
#include "common/result.h"
#include "sim/cli/mutants.h"
#include "sim/cli/page.h"
#include "sim/cli/regressions.h"
#include "sim/cli/report.h"
#include "sim/cli/saved_run.h"
#include "sim/cli/serve.h"
#include "sim/cli/shrink.h"
#include "sim/cli/sweep.h"
#include "sim/runs/excuses.h"
#include "sim/runs/run.h"

// Each run frees all of its memory, and the next one needs as much. So jemalloc keeps it, which saves most page faults.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf = "dirty_decay_ms:-1,muzzy_decay_ms:-1,tcache_max:8388608";
}

namespace metasrv::sim {
namespace {

constexpr int kUsageError = 64;
constexpr std::uint64_t kMutantSeedsMax = 10'000;
constexpr std::size_t kFailuresShownMax = 20;
constexpr const char* kNoMutants = "this build has no planted bugs; use the preset mutants";

constexpr std::string_view kUsage = R"(usage: metasim [flags]
  --seed N            run one seed, and print its verdict; a failure comes with its story
  --seeds N           run N seeds; --first K: the first one (1); --jobs J: processes (1)
  --fail-fast         with --seeds: stop at the first failure
  --twice             with --seeds: run a tenth again, elsewhere; with --seed: run it twice
  --set NAME=VALUE    override one derived option; may be repeated
  --faults            list every fault with its options
  --limits            list the situations that the cluster need not survive, as the manual's table
  --shrink            with --seed: find the smallest run that breaks the same property, print its story, and write it to the file of --record
  --trace             after the verdict, print the options, the situations reached and every event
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
exit code: 0 passed or excused by a limit, 1 correctness, 2 liveness, 3 nondeterminism, 4 crash, 64 usage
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
  bool limits = false;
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
  if (name == "--limits") return flags.limits = true;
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
  ASSIGN_OR_RETURN(auto situation, ReadSavedRun(flags.plan.schedule));
  flags.schedule = std::move(situation.schedule);
  if (flags.seed || situation.seed == 0) return {};
  flags.seed = situation.seed;
  flags.plan.overrides.insert(flags.plan.overrides.begin(), situation.overrides.begin(), situation.overrides.end());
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
  RETURN_IF_ERROR(TakeSchedule(flags));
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

void PrintTrace(const RunOptions& options, const std::vector<std::string>& trace) {
  std::printf("\noptions:\n%s\n", OptionsText(options).c_str());
  for (const std::string& line : trace) std::printf("%s\n", line.c_str());
}

// The single run under way, for the report of a failed CHECK.
struct SingleRun {
  RunOptions options;
  RunExtras extras;
  std::string replay;
};
const SingleRun* single_run = nullptr;

void OnCheckFailed(std::string_view message) {
  std::printf("%s", FailureText(single_run->options.seed, CrashResult(message), single_run->replay).c_str());
  if (const std::size_t lines = single_run->extras.trace_lines_max; lines > 0)
    PrintTrace(single_run->options, TraceOfRunUnderWay(lines));
  std::fflush(stdout);
  std::_Exit(static_cast<int>(FailureClass::kCrash));
}

// Prints the verdict of `run`, and returns its exit code. A failed CHECK ends the process with its report.
int Report(const SingleRun& run, const Flags& flags) {
  single_run = &run;
  SetCheckFailureHook(OnCheckFailed);
  const RunResult result = Run(run.options, run.extras);
  if (run.extras.record != io::Recording::kNone) std::ofstream(flags.record) << io::FormatSchedule(result.decisions);
  if (!result.failure && flags.plan.twice && Run(run.options, run.extras).digest != result.digest) {
    std::printf("FAILED: the second run has another digest\n");
    return static_cast<int>(FailureClass::kNondeterminism);
  }
  std::printf("%s", (result.failure ? FailureText(run.options.seed, result, run.replay) : SuccessText(result)).c_str());
  if (run.extras.trace_lines_max > 0) {
    std::printf("\nsituations:\n%s", ProbesText(result.probes).c_str());
    PrintTrace(run.options, result.trace);
  }
  return result.failure && result.limit == nullptr ? static_cast<int>(result.failure->failure_class) : 0;
}

int RunOne(const Flags& flags) {
  const auto options = OptionsOf(SituationOf(flags));
  if (!options) return Complain(options.error());
  const std::string schedule = flags.plan.schedule.empty() ? "" : " --schedule " + flags.plan.schedule;
  return Report({*options, ExtrasOf(flags), ReplayCommand(*options, MutantFlag(flags) + schedule + " --trace")}, flags);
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
  std::ofstream(path) << FormatSavedRun(smallest, result.property);
  std::printf("after %llu runs, still \"%s\", with %zu options changed and %zu chances that come true\n",
              static_cast<unsigned long long>(result.runs), result.property.c_str(), smallest.overrides.size(),
              smallest.schedule.decisions.size());
  std::printf("faults that remain: %s\n", FaultsOf(smallest).c_str());
  if (flags.keeps) {
    std::ofstream(flags.keep, std::ios::app)
        << RegressionLine(smallest.seed, smallest.overrides)
        << (flags.plan.mutant.empty() ? "" : " plant=" + flags.plan.mutant) << " # " << result.property << "\n";
    std::printf("its options are a line of %s\n", flags.keep.c_str());
  }
  if (!flags.html.empty() && !WritePage(flags.html, smallest, flags.plan.mutant)) return 1;
  const std::string replay = "metasim --schedule " + path + MutantFlag(flags);
  static_cast<void>(Report({*OptionsOf(smallest), {.schedule = smallest.schedule}, replay}, flags));
  return static_cast<int>(FailureClass::kCorrectness);
}

int WorstOf(const std::vector<SeedOutcome>& failures) {
  int worst = 0;
  for (const SeedOutcome& failure : failures) {
    if (worst == 0 || failure.exit_code < worst) worst = failure.exit_code;
  }
  return worst;
}

// Failures of one property and the same faults probably have one cause. Finding those faults takes a run for each fault
// of a seed, so only the first failures are shrunk, and none with --fail-fast.
std::string GroupsText(const std::vector<SeedOutcome>& failures, const Flags& flags) {
  std::map<std::string, std::string> groups;
  for (std::size_t i = 0; i < failures.size(); ++i) {
    const SavedRun failed{failures[i].seed, flags.plan.overrides, flags.schedule};
    const bool is_shrunk = i < kFailuresShownMax && !flags.plan.stop_at_failure;
    const std::string faults = is_shrunk ? FaultsThatRemain(failed, flags.plan.mutant) : "not shrunk";
    groups["\"" + failures[i].property + "\"; faults: " + faults] += " " + std::to_string(failed.seed);
  }
  std::string text;
  for (const auto& [group, seeds] : groups) text.append("failed: ").append(group).append("; seeds:" + seeds + "\n");
  return text;
}

int RunSweep(const Flags& flags) {
  const SweepResult result = Sweep(flags.plan);
  std::printf("%s%s%s", ProbesText(result.probes).c_str(), RareText(result).c_str(), SummaryText(result).c_str());
  if (!result.failures.empty() && !flags.plan.quiet) std::printf("shrinking the failures\n");
  std::fflush(stdout);
  std::printf("%s", GroupsText(result.failures, flags).c_str());
  for (std::size_t i = 0; i < result.failures.size() && i < kFailuresShownMax; ++i) {
    const SavedRun failed{result.failures[i].seed, flags.plan.overrides};
    std::printf("replay: %s\n", ReplayCommand(*OptionsOf(failed), MutantFlag(flags)).c_str());
    if (flags.html.empty()) continue;
    WritePage(flags.html + "/seed-" + std::to_string(failed.seed) + ".html", failed, flags.plan.mutant);
  }
  // The bounds hold only for the options that the seeds draw.
  const RecoveryTimes times(result.recoveries);
  if (!flags.plan.overrides.empty() || !flags.plan.schedule.empty() || times.FindExceededBound().empty())
    return WorstOf(result.failures);
  std::printf("failed: recovery is too slow, because %s; the next line replays the slowest seed\nreplay: %s\n",
              times.FindExceededBound().c_str(),
              ReplayCommand(DeriveOptions(times.slowest().seed), MutantFlag(flags)).c_str());
  return result.failures.empty() ? static_cast<int>(FailureClass::kLiveness) : WorstOf(result.failures);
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
  if (flags->limits) return std::printf("%s", LimitsTable().c_str()) > 0 ? 0 : 1;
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
