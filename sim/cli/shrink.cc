#include "sim/cli/shrink.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <map>

#include "common/check.h"
#include "sim/actors/faults/framework/all_faults.h"
#include "sim/cli/sweep.h"
#include "sim/runs/run.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kRunsForChancesMax = 3000;

class TemporaryFile {
 public:
  TemporaryFile() { close(mkstemp(path_.data())); }
  ~TemporaryFile() { unlink(path_.c_str()); }
  TemporaryFile(const TemporaryFile&) = delete;
  TemporaryFile& operator=(const TemporaryFile&) = delete;
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  std::string path_ = "/tmp/metasim-XXXXXX";
};

// Of the process that runs.
const char* chances_path = nullptr;
void WriteChances(std::string_view /*message*/) {
  std::ofstream(chances_path) << io::FormatSchedule(DecisionsOfRunUnderWay()) << std::flush;
  std::_Exit(0);
}

// In a process of its own, which a failed CHECK may end.
std::vector<io::Decision> ChancesThatCameTrue(const SavedRun& situation) {
  const TemporaryFile file;
  const pid_t child = fork();
  if (child == 0) {
    chances_path = file.path().c_str();
    SetCheckFailureHook(WriteChances);
    const RunExtras extras{.schedule = situation.schedule, .record = io::Recording::kCameTrue};
    std::ofstream(file.path()) << io::FormatSchedule(Run(*OptionsOf(situation), extras).decisions) << std::flush;
    std::_Exit(0);
  }
  waitpid(child, nullptr, 0);
  return ReadSavedRun(file.path()).value().schedule.decisions;
}

class Shrinker {
 public:
  Shrinker(const SavedRun& situation, std::string mutant) : seed_(situation.seed), mutant_(std::move(mutant)) {
    result_.smallest = situation;
  }

  ShrinkResult Go() {
    result_.property = PropertyBroken(overrides());
    if (result_.property.empty()) return result_;
    constexpr int kPassesMax = 4;
    for (int pass = 0; pass < kPassesMax; ++pass) {
      const std::size_t before = overrides().size();
      const std::uint64_t fault_ms = Value("fault_ms");
      RunPass();
      if (overrides().size() == before && Value("fault_ms") == fault_ms) break;
    }
    ShrinkChances();
    return result_;
  }

  SavedRun WithoutNeedlessFaults() {
    result_.property = PropertyBroken(overrides());
    if (!result_.property.empty()) ShrinkFaults();
    return result_.smallest;
  }

 private:
  [[nodiscard]] std::vector<std::string>& overrides() { return result_.smallest.overrides; }
  [[nodiscard]] const std::vector<std::string>& overrides() const { return result_.smallest.overrides; }

  [[nodiscard]] std::string PropertyBroken(const std::vector<std::string>& overrides) {
    const Schedule& schedule = result_.smallest.schedule;
    return schedule.only || !schedule.decisions.empty() ? PropertyBroken(overrides, schedule)
                                                        : PropertyBroken(overrides, "");
  }
  [[nodiscard]] std::string PropertyBroken(const std::vector<std::string>& overrides, const Schedule& schedule) {
    const TemporaryFile file;
    std::ofstream(file.path()) << FormatSavedRun({seed_, {}, schedule}, "an attempt");
    return PropertyBroken(overrides, file.path());
  }
  [[nodiscard]] std::string PropertyBroken(const std::vector<std::string>& overrides, const std::string& schedule) {
    SweepPlan plan;
    plan.first = seed_;
    plan.overrides = overrides;
    plan.schedule = schedule;
    plan.mutant = mutant_;
    plan.quiet = true;
    ++result_.runs;
    const SweepResult result = Sweep(plan);
    return result.failures.empty() ? "" : result.failures.front().property;
  }

  [[nodiscard]] std::map<std::string, std::uint64_t> Values() const {
    RunOptions options = DeriveOptions(seed_);
    for (const std::string& assignment : overrides()) static_cast<void>(Override(options, assignment));
    std::map<std::string, std::uint64_t> values;
    for (const std::string& line : Describe(options)) {
      const auto equals = line.find('=');
      if (line.starts_with("do=")) continue;  // an order, which is no number
      values[line.substr(0, equals)] = std::stoull(line.substr(equals + 1));
    }
    return values;
  }
  [[nodiscard]] std::uint64_t Value(const std::string& name) const { return Values().at(name); }

  bool Try(const std::string& name, std::uint64_t value) {
    if (Value(name) == value) return false;
    std::vector<std::string> changed = overrides();
    std::erase_if(changed, [&](const std::string& assignment) { return assignment.starts_with(name + "="); });
    changed.push_back(name + "=" + std::to_string(value));
    if (PropertyBroken(changed) != result_.property) return false;
    overrides() = std::move(changed);
    return true;
  }

  void ShrinkFaults() {
    // A scenario fails without the run before it, which has all the faults.
    if (Value("scenario") != 0 && Try("scenario", kOnlyScenario)) return;
    if (Value("scenario") == kOnlyScenario) return;
    for (const FaultKind* kind : AllFaults()) Try(std::string(kind->rate().name), 0);
  }

  void RunPass() {
    ShrinkFaults();
    for (const auto& [name, value] : Values()) {
      if ((name.ends_with("_ppm") || name.starts_with("weight_")) && name != "weight_put") Try(name, 0);
    }
    for (const char* name :
         {"learners", "join_under_faults", "healing", "drill_orders", "quiet_tail_ms", "wall_skew_max_ms"}) {
      Try(name, 0);
    }
    for (const std::uint64_t nodes : {1, 2, 3, 4}) {
      if (nodes < Value("nodes") && Try("nodes", nodes)) break;
    }
    Try("clients", 1);
    Try("keys", 1);
    while (Value("fault_ms") > 200 && Try("fault_ms", Value("fault_ms") / 2)) continue;
    while (Value("fault_ms") > 200 && Try("fault_ms", Value("fault_ms") * 4 / 5)) continue;
  }

  // Takes away what the failure does not need, from large parts to single ones.
  void ShrinkChances() {
    Schedule schedule{ChancesThatCameTrue(result_.smallest), true};
    if (PropertyBroken(overrides(), schedule) != result_.property) return;
    const std::uint64_t runs_max = result_.runs + kRunsForChancesMax;
    for (std::size_t part = schedule.decisions.size(); part > 0; part /= 2) {
      for (std::size_t at = 0; at < schedule.decisions.size() && result_.runs < runs_max;) {
        Schedule without = schedule;
        const auto first = without.decisions.begin() + static_cast<std::ptrdiff_t>(at);
        const std::size_t count = std::min(part, without.decisions.size() - at);
        without.decisions.erase(first, first + static_cast<std::ptrdiff_t>(count));
        if (PropertyBroken(overrides(), without) == result_.property) {
          schedule = std::move(without);
        } else {
          at += part;
        }
      }
    }
    result_.smallest.schedule = std::move(schedule);
  }

  std::uint64_t seed_;
  std::string mutant_;
  ShrinkResult result_;
};

}  // namespace

ShrinkResult Shrink(const SavedRun& situation, const std::string& mutant) { return Shrinker(situation, mutant).Go(); }

std::string FaultsThatRemain(const SavedRun& situation, const std::string& mutant) {
  return FaultsOf(Shrinker(situation, mutant).WithoutNeedlessFaults());
}

std::string FaultsOf(const SavedRun& situation) {
  const RunOptions options = OptionsOf(situation).value();
  if (options.scenario == kOnlyScenario) return "none, in a scenario";
  if (options.ordinary_events != 0) return "none, in ordinary events";
  std::string names = options.disaster != 0 ? "disaster" : "";
  for (const FaultKind* kind : AllFaults()) {
    if (options.faults.IsOn(*kind)) names.append(names.empty() ? "" : ", ").append(kind->name);
  }
  return names.empty() ? "none" : names;
}

}  // namespace metasrv::sim
