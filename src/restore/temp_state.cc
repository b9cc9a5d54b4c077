#include "restore/temp_state.h"

#include <functional>
#include <utility>

#include "stores/directory/data_dir.h"
#include "stores/open/new_content.h"
#include "stores/open/offline_stores.h"

namespace metasrv::restore {

namespace {

Failure TempStateFailed(io::Error error) {
  error.detail = "cannot write the temporary state: " + error.detail;
  return {Failure::Part::kTempState, std::move(error)};
}

}  // namespace

ScratchState::Wait WaitOn(stores::WaitingLoop& loop) { return std::bind_front(&stores::WaitingLoop::WaitUntil, &loop); }

std::expected<std::unique_ptr<TempState>, Failure> TempState::Create(const stores::Backend& backend,
                                                                     const std::string& parent, const Warn& warn) {
  auto state = std::make_unique<TempState>(backend.workers);
  auto directory = TempDirectory::Create(backend, parent, warn);
  if (!directory) return std::unexpected(TempStateFailed(directory.error()));
  state->directory_ = *std::move(directory);
  const stores::DataPaths paths(state->directory_->path());
  io::FileSystem& files = state->directory_->files();
  if (auto created = stores::CreateLayout(files, paths); !created)
    return std::unexpected(TempStateFailed(created.error()));
  state->loop_ = std::make_unique<stores::WaitingLoop>();
  auto store = backend.On(files).OpenState(paths, {.writes_may_block = true}, *state->loop_);
  if (!store) return std::unexpected(TempStateFailed(store.error()));
  state->own_store_ = *std::move(store);
  state->store_ = state->own_store_.get();
  state->scratch_.emplace(*state->store_, WaitOn(*state->loop_));
  return state;
}

std::expected<std::unique_ptr<TempState>, Failure> TempState::CreateIn(stores::NewContent& target,
                                                                       io::Workers& workers) {
  const auto lent = target.LendToReplay();
  if (!lent) return std::unexpected(Failure{Failure::Part::kTarget, lent.error()});
  auto state = std::make_unique<TempState>(workers);
  state->store_ = &(*lent)->state();
  state->scratch_.emplace(*state->store_, WaitOn((*lent)->loop()));
  return state;
}

TempState::TempState(io::Workers& workers) : workers_(workers) {}

TempState::~TempState() = default;

Failure TempState::failure() const {
  const io::Error error = store_->failure().value_or(io::Error{});
  return own_store_ ? TempStateFailed(error) : Failure{Failure::Part::kTarget, error};
}

std::expected<void, Failure> TempState::Replay(Source& source, const archive::Target& until, const Observer& observer) {
  bool is_loaded = false;
  Observer watching = observer;
  watching.on_loaded = [&] {
    is_loaded = true;
    if (observer.on_loaded) observer.on_loaded();
  };
  auto replayed = restore::Replay(source, until, scratch(), *workers_.Start("replay-read"), watching);
  if (replayed) {
    replayed_ = *std::move(replayed);
    rows_ = scratch().machine().row_counts().total();
    return {};
  }
  if (replayed.error().kind == io::ErrorKind::kPoisoned) return std::unexpected(failure());
  if (!is_loaded) return std::unexpected(Failure{Failure::Part::kBase, replayed.error()});
  const sm::Machine& machine = scratch().machine();
  return std::unexpected(Failure{Failure::Part::kLog, replayed.error(), machine.last_applied().value_or(LogId()).index,
                                 machine.log_time()});
}

}  // namespace metasrv::restore
