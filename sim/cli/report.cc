#include "sim/cli/report.h"

#include <algorithm>
#include <cstdio>

#include "sim/actors/faults/framework/all_faults.h"
#include "sim/base/story_summary.h"

namespace metasrv::sim {
namespace {

constexpr std::size_t kScreenLines = 40;
constexpr std::size_t kStoryLinesMin = 10;

std::string Hex(std::uint64_t value) {
  char text[17];
  std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(value));
  return text;
}

std::string InColumns(const std::vector<std::string>& cells, std::size_t width, std::size_t columns) {
  std::string text;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    text += "  " + cells[i];
    const bool last = i + 1 == cells.size() || i % columns == columns - 1;
    if (last) {
      text += '\n';
    } else {
      text.append(width > cells[i].size() ? width - cells[i].size() : 0, ' ');
    }
  }
  return text;
}

std::string RangeText(const Distribution& drawn) {
  if (drawn.choice_count == 0) return std::to_string(drawn.low) + " to " + std::to_string(drawn.high);
  std::string text;
  for (std::size_t i = 0; i < drawn.choice_count; ++i) {
    text += (i == 0 ? "" : i + 1 == drawn.choice_count ? " or " : ", ") + std::to_string(drawn.choices[i]);
  }
  return text;
}

std::string OptionText(const FaultOption& option) {
  constexpr std::uint32_t kPpmOfPercent = 10'000;
  std::string text = std::string(option.name) + "=" + RangeText(option.drawn);
  if (option.drawn.on_ppm < 1'000'000) {
    text += ", in " + std::to_string(option.drawn.on_ppm / kPpmOfPercent) + " % of the runs";
  }
  return text + ": " + std::string(option.meaning);
}

}  // namespace

std::string ReplayCommand(const RunOptions& options, const std::string& extra_flags) {
  std::string command = "metasim --seed " + std::to_string(options.seed);
  const auto derived = Describe(DeriveOptions(options.seed));
  const auto actual = Describe(options);
  for (std::size_t i = 0; i < actual.size(); ++i) {
    if (i >= derived.size() || actual[i] != derived[i]) command += " --set " + actual[i];
  }
  return command + extra_flags;
}

std::string OptionsText(const RunOptions& options) { return InColumns(Describe(options), 30, 4); }

std::string FailureText(std::uint64_t seed, const RunResult& result, const std::string& replay) {
  const Failure& failure = *result.failure;
  const std::string verdict = result.limit != nullptr ? "EXCUSED" : "FAILED";
  std::string text = verdict + " seed " + std::to_string(seed) + ": " + ToString(failure.failure_class) + "\n";
  text += std::string("  property: ") + failure.property.name + "\n";
  text += std::string("  it says:  ") + failure.property.sentence + "\n";
  text += std::string("  source:   ") + failure.property.source + "\n";
  if (result.limit != nullptr)
    text.append("  limit:    ").append(result.limit->name).append(". ").append(result.limit->situation).append("\n");
  text += "  here:     " + failure.detail + "\n";
  for (const Wait& wait : result.waits) {
    if (wait.is_stalled) text += "            " + wait.text + "\n";
  }
  text += "  story:\n";
  const auto used = static_cast<std::size_t>(std::ranges::count(text, '\n')) + 1;
  for (const std::string& line :
       SummarizeStory(result.story, kScreenLines - std::min(used, kScreenLines - kStoryLinesMin)))
    text += "  " + line + "\n";
  return text + "  replay:   " + replay + "\n";
}

RunResult CrashResult(std::string_view message) {
  RunResult result;
  result.failure = {FailureClass::kCrash, kNoCrash, std::string(message)};
  result.story = StoryOfRunUnderWay();
  return result;
}

std::string SuccessText(const RunResult& result) {
  const Oracle::Counts& counts = result.operations;
  return "PASSED events " + std::to_string(result.events) + ", virtual " + std::to_string(result.simulated.millis()) +
         " ms, recovery " + std::to_string(result.recovery.value_or(Duration()).millis()) + " ms, log " +
         std::to_string(result.history_end.value()) + " entries\n  writes: acknowledged " +
         std::to_string(counts.acked) + ", refused " + std::to_string(counts.failed) + ", unknown " +
         std::to_string(counts.unknown) + " (applied " + std::to_string(counts.unknown_applied) + "); reads: served " +
         std::to_string(counts.reads) + ", refused " + std::to_string(counts.reads_failed) + "\n  digest " +
         Hex(result.digest) + "\n";
}

std::string FaultsText() {
  std::string text;
  for (std::size_t group = 0; group < static_cast<std::size_t>(FaultGroup::kCount); ++group) {
    text += "Faults that happen " + std::string(ToString(static_cast<FaultGroup>(group))) + "\n\n";
    for (const FaultKind* kind : AllFaults()) {
      if (static_cast<std::size_t>(kind->group) != group) continue;
      text += "  " + std::string(kind->name) + ": " + std::string(kind->line) + "\n";
      for (const FaultOption& option : kind->options) {
        if (!option.name.empty()) text += "      " + OptionText(option) + "\n";
      }
    }
    text += "\n";
  }
  return text;
}

std::string ProbesText(const Probes& probes) {
  std::vector<std::string> hit;
  std::vector<std::string> missed;
  for (std::size_t i = 0; i < ProbeNames().size(); ++i) {
    if (IsLimit(i)) continue;
    const std::uint64_t count = probes[ProbeNames()[i]];
    if (count > 0) {
      hit.push_back(std::string(ProbeNames()[i]) + " " + std::to_string(count));
    } else {
      missed.push_back(std::string(ProbeNames()[i]) + " NEVER");
    }
  }
  return InColumns(hit, 34, 3) + InColumns(missed, 34, 3);
}

}  // namespace metasrv::sim
