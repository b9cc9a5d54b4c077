#include "ctl/offline/sources/replaying.h"

#include <optional>

#include "common/result.h"
#include "common/space_text.h"
#include "common/terminal_text.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "ctl/offline/terminal/progress.h"
#include "io/files.h"
#include "io/optional_steps.h"
#include "restore/archive_source.h"

namespace metasrv::ctl {

namespace {

// Estimates the number of entries to replay. It is too high if a target time lies within the last log object.
std::uint64_t EntriesOf(const archive::Plan& plan) {
  if (plan.logs.empty()) return 0;
  return plan.target.index.value_or(plan.logs.back().last.index).value() - plan.base.at.index.value();
}

}  // namespace

std::string TempDirBeside(const std::string& path, const Terminal& terminal) {
  if (path.empty()) return terminal.temp_dir;
  const auto info = terminal.files.Stat(path, io::Links::kDoNotFollow);
  const bool is_file = info && (info->kind == io::FileKind::kFile || info->kind == io::FileKind::kAbsent);
  return is_file && io::CanHoldStore(terminal.files, path + ".metactl-probe") ? io::ParentOf(path) : terminal.temp_dir;
}

std::string TempDirLine(const std::string& parent, const Terminal& terminal) {
  const auto free = terminal.files.FreeBytes(parent);
  return "    Temporary state: in '" + parent + "'" + (free ? ", " + DescribeBytes(*free) + " free" : "") + "\n";
}

restore::Warn WarningsTo(const Terminal& terminal) {
  return [&err = terminal.err](const std::string& text) { PrintOneLine(err, "WARN: " + text); };
}

std::string Explain(const restore::Failure& failure) {
  const bool is_temp_state_failure = failure.part == restore::Failure::Part::kTempState;
  return failure.error.detail + (is_temp_state_failure ? ". Choose another directory with --temp-dir" : "");
}

std::expected<void, restore::Failure> ReplayWithProgress(restore::TempState& state, restore::Source& source,
                                                         const archive::Target& until, std::uint64_t entries,
                                                         const Timeline::Observer& observer, const Terminal& terminal) {
  std::optional<Progress> progress(std::in_place, terminal, "Full backup: ", "lines");
  const auto done = [&] {
    return std::optional(static_cast<double>(progress->lines()) / static_cast<double>(entries));
  };
  const auto on_entry = [&](const archive::TimedEntry& entry, const sm::Applied& applied) {
    progress->Advance(done);
    if (observer.on_progress) observer.on_progress();
    if (observer.on_applied) observer.on_applied(entry, applied);
  };
  const auto on_loaded = [&] {
    if (observer.on_base) observer.on_base(*state.Snapshot());
    progress.emplace(terminal, "Replay: ", "entries");
  };
  const auto on_rows = [&](std::uint64_t count) {
    progress->Advance([] { return std::nullopt; }, count);
    if (observer.on_progress) observer.on_progress();
  };
  return state.Replay(source, until, {.on_rows = on_rows, .on_loaded = on_loaded, .on_applied = on_entry});
}

restore::TempStateResult ReplayPlan(const OpenArchive& from, const archive::Plan& plan, const std::string& parent,
                                    const Timeline::Observer& observer) {
  ASSIGN_OR_RETURN(auto state,
                   restore::TempState::Create(from.backends().scratch, parent, WarningsTo(from.terminal())));
  return ReplayPlan(from, plan, std::move(state), observer);
}

restore::TempStateResult ReplayPlan(const OpenArchive& from, const archive::Plan& plan,
                                    std::unique_ptr<restore::TempState> state, const Timeline::Observer& observer) {
  restore::ArchiveSource source(from.bucket(), plan);
  RETURN_IF_ERROR(ReplayWithProgress(*state, source, plan.target, EntriesOf(plan), observer, from.terminal()));
  return state;
}

std::expected<void, restore::Failure> ContinuePlan(const OpenArchive& from, const archive::Plan& plan,
                                                   restore::TempState& state) {
  restore::ArchiveSource source(from.bucket(), plan, /*has_base=*/true);
  return ReplayWithProgress(state, source, plan.target, EntriesOf(plan), {}, from.terminal());
}

}  // namespace metasrv::ctl
