#include "ctl/archive/temp_state.h"

#include <cstdlib>
#include <optional>
#include <utility>

#include "common/result.h"
#include "ctl/archive/texts.h"
#include "ctl/offline/progress.h"

namespace metasrv::ctl {
namespace {

std::unexpected<ReplayFailure> TempStateFailed(io::Error error) {
  error.detail = "cannot write the temporary state: " + error.detail + ". Choose another directory with --temp-dir";
  return std::unexpected(ReplayFailure{ReplayFailure::Part::kTempState, std::move(error)});
}

// About: a target in time may lie within the last object.
std::uint64_t EntriesOf(const archive::Plan& plan) {
  if (plan.logs.empty()) return 0;
  return plan.target.index.value_or(plan.logs.back().last.index).value() - plan.base.at.index.value();
}

}  // namespace

std::string DefaultTempDir() {
  const char* const directory = std::getenv("TMPDIR");
  return directory != nullptr && *directory != '\0' ? directory : "/var/tmp";
}

std::expected<std::unique_ptr<TempState>, ReplayFailure> TempState::Replay(
    OpenArchive& from, const archive::Plan& plan, const std::string& parent,
    const archive::ScratchState::OnApplied& on_applied) {
  ASSIGN_OR_RETURN(auto state, Create(from.backend(), from.terminal(), parent));
  RETURN_IF_ERROR(state->Fill(from, plan, on_applied));
  return state;
}

std::expected<std::unique_ptr<TempState>, ReplayFailure> TempState::Create(const ArchiveBackend& backend,
                                                                           const Terminal& terminal,
                                                                           const std::string& parent) {
  auto directory = TempDirectory::Create(terminal.files, parent, terminal.err);
  if (!directory) return TempStateFailed(directory.error());
  auto state = std::make_unique<TempState>();
  state->directory_ = *std::move(directory);
  auto store = backend.open_scratch(state->directory_->path());
  if (!store) return TempStateFailed(store.error());
  state->store_ = *std::move(store);
  ScratchStore& opened = *state->store_;
  state->scratch_.emplace(opened.store(), [&opened](const auto& is_done) { opened.WaitUntil(is_done); });
  return state;
}

ReplayFailure TempState::failure() const { return TempStateFailed(store_->failure()).error(); }

std::expected<void, ReplayFailure> TempState::Fill(OpenArchive& from, const archive::Plan& plan,
                                                   const archive::ScratchState::OnApplied& on_applied) {
  from.Prefetch(plan);
  std::optional<Progress> progress(std::in_place, from.terminal(), "Full backup: ", "lines");
  bool is_loaded = false;
  const auto done = [&progress, entries = static_cast<double>(EntriesOf(plan))] {
    return std::optional(static_cast<double>(progress->lines()) / entries);
  };
  const archive::ReplayObserver observer{.on_line = [&] { progress->Advance([] { return std::nullopt; }); },
                                         .on_loaded =
                                             [&] {
                                               is_loaded = true;
                                               progress.emplace(from.terminal(), "Replay: ", "entries");
                                             },
                                         .on_applied =
                                             [&](const archive::TimedEntry& entry, const sm::Applied& applied) {
                                               progress->Advance(done);
                                               if (on_applied) on_applied(entry, applied);
                                             }};
  archive::ScratchState& state = scratch();
  const auto reader = from.terminal().workers.Start("archive-read");
  auto replayed = archive::Replay(from.bucket(), plan, state, *reader, observer);
  if (replayed) {
    replayed_ = *std::move(replayed);
    rows_ = state.machine().row_counts().total();
    return {};
  }
  if (replayed.error().kind == io::ErrorKind::kPoisoned) return TempStateFailed(store_->failure());
  ReplayFailure failure{is_loaded ? ReplayFailure::Part::kLog : ReplayFailure::Part::kFullBackup, replayed.error()};
  if (is_loaded) {
    failure.last_good_index = state.machine().last_applied().value().index;
    failure.last_good_time = state.machine().log_time();
  }
  return std::unexpected(std::move(failure));
}

void SayTempDir(const std::string& parent, const Terminal& terminal) {
  const auto free = terminal.files.FreeBytes(parent);
  terminal.err << "    Temporary state: in '" << parent << "'" << (free ? ", " + SizeText(*free) + " free" : "")
               << std::endl;
}

}  // namespace metasrv::ctl
