#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/runs/run.h"

namespace metasrv::sim {

inline constexpr Property kNoCrash = {"no crash", "No check inside a node fails.", "src/common/check.h"};

// The command line that runs `options` again: the seed and every option that differs from what the seed gives.
[[nodiscard]] std::string ReplayCommand(const RunOptions& options, const std::string& extra_flags);

// The options of a run, several to a line.
[[nodiscard]] std::string OptionsText(const RunOptions& options);

// The report of a failure: the property, what the checker saw, the story of the run, and the command that replays it.
// It fits a screen.
[[nodiscard]] std::string FailureText(std::uint64_t seed, const RunResult& result, const std::string& replay);

// The result of the run under way, which a failed CHECK has ended with `message`.
[[nodiscard]] RunResult CrashResult(std::string_view message);

// What a passed run did, in a few lines.
[[nodiscard]] std::string SuccessText(const RunResult& result);

// Every fault: what happens, how it ends, its options and how a seed decides them.
[[nodiscard]] std::string FaultsText();

// "name count" of every probe, three to a line, the ones never hit last.
[[nodiscard]] std::string ProbesText(const Probes& probes);

}  // namespace metasrv::sim
