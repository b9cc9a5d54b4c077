#pragma once

#include <cstdint>
#include <string>

#include "ctl/offline/sources/open_archive.h"
#include "ctl/offline/sources/timeline.h"
#include "restore/restore.h"

// Runs replays of the log, and prints their progress and warnings for the operator.
namespace metasrv::ctl {

// Returns the directory of the file `path` as the location for temporary states. Returns the default location if `path`
// is not a regular file, or if its file system cannot hold a store.
[[nodiscard]] std::string TempDirBeside(const std::string& path, const Terminal& terminal);

// Returns a line that says where the temporary states go, and how much free space is there.
[[nodiscard]] std::string TempDirLine(const std::string& parent, const Terminal& terminal);

// Returns a function that prints a warning. `terminal` must outlive the result.
[[nodiscard]] restore::Warn WarningsTo(const Terminal& terminal);

// Returns the failure's message, with a hint at --temp-dir if the temporary state has failed.
[[nodiscard]] std::string Explain(const restore::Failure& failure);

// Calls TempState::Replay and shows its progress. `entries` estimates the number of entries.
[[nodiscard]] std::expected<void, restore::Failure> ReplayWithProgress(
    restore::TempState& state, restore::Source& source, const archive::Target& until, std::uint64_t entries,
    const Timeline::Observer& observer, const Terminal& terminal);

// Replays `plan` into a temporary state in a new directory below `parent`.
[[nodiscard]] restore::TempStateResult ReplayPlan(const OpenArchive& from, const archive::Plan& plan,
                                                  const std::string& parent, const Timeline::Observer& observer);
// Replays `plan` into `state`, which is empty.
[[nodiscard]] restore::TempStateResult ReplayPlan(const OpenArchive& from, const archive::Plan& plan,
                                                  std::unique_ptr<restore::TempState> state,
                                                  const Timeline::Observer& observer);
// Replays the log of `plan` into `state`, which is at the plan's base.
[[nodiscard]] std::expected<void, restore::Failure> ContinuePlan(const OpenArchive& from, const archive::Plan& plan,
                                                                 restore::TempState& state);

}  // namespace metasrv::ctl
