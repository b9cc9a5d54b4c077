#pragma once

#include <cstdint>
#include <string>

#include "ctl/sources/open_archive.h"
#include "replay/restore.h"

// Replays with their output for the operator.
namespace metasrv::ctl {

// The directory of the file `path`, unless that is a pipe or a device, or takes no other file.
[[nodiscard]] std::string TempDirBeside(const std::string& path, const Terminal& terminal);

// Tells the operator where temporary states go, and how much space is there.
void SayTempDir(const std::string& parent, const Terminal& terminal);

// Prints a text as a warning. `terminal` outlives the result.
[[nodiscard]] replay::Warn WarningsTo(const Terminal& terminal);

// With the remedy, if the temporary state has failed.
[[nodiscard]] std::string Explain(const replay::Failure& failure);

// TempState::Replay, showing progress towards about `entries` entries. `on_applied` may be empty.
[[nodiscard]] std::expected<void, replay::Failure> ReplayWithProgress(replay::TempState& state, replay::Source& source,
                                                                      const archive::Target& until,
                                                                      std::uint64_t entries,
                                                                      const replay::ScratchState::OnApplied& on_applied,
                                                                      const Terminal& terminal);

// Runs `plan` in a new directory in `parent`.
[[nodiscard]] replay::Filled ReplayPlan(const OpenArchive& from, const archive::Plan& plan, const std::string& parent,
                                        const replay::ScratchState::OnApplied& on_applied);

}  // namespace metasrv::ctl
