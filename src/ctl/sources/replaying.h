#pragma once

#include <cstdint>
#include <string>

#include "backup/restore/restore.h"
#include "ctl/sources/open_archive.h"

// Replays with their output for the operator.
namespace metasrv::ctl {

// The directory of the file `path`, unless that is a pipe or a device, or takes no other file.
[[nodiscard]] std::string TempDirBeside(const std::string& path, const Terminal& terminal);

// Tells the operator where temporary states go, and how much space is there.
void SayTempDir(const std::string& parent, const Terminal& terminal);

// Prints a text as a warning. `terminal` outlives the result.
[[nodiscard]] restore::Warn WarningsTo(const Terminal& terminal);

// With the remedy, if the temporary state has failed.
[[nodiscard]] std::string Explain(const restore::Failure& failure);

// TempState::Replay, showing progress towards about `entries` entries. `on_applied` may be empty.
[[nodiscard]] std::expected<void, restore::Failure> ReplayWithProgress(
    restore::TempState& state, restore::Source& source, const archive::Target& until, std::uint64_t entries,
    const restore::ScratchState::OnApplied& on_applied, const Terminal& terminal);

// Runs `plan` in a new directory in `parent`.
[[nodiscard]] restore::TempStateResult ReplayPlan(const OpenArchive& from, const archive::Plan& plan,
                                                  const std::string& parent,
                                                  const restore::ScratchState::OnApplied& on_applied);

}  // namespace metasrv::ctl
