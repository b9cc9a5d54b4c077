#include "node/watch/watchers.h"

#include <utility>

#include "common/check.h"

namespace metasrv::node {
namespace {

// Probes may fail for so many election timeouts, which is longer than an election that has to be repeated.
constexpr std::int64_t kFailingElections = 10;

}  // namespace

Watchers::Watchers(Context& context, const RaftDriver& driver, Reads& reads)
    : context_(context), driver_(driver), reads_(reads) {}

void Watchers::Begin(WatchSpec spec, std::shared_ptr<Watcher> watcher, WatchDone done) {
  if (const auto refusal = Refusal()) return done(std::unexpected(*refusal));
  reads_.Add(Reads::View::kFull, [this, spec = std::move(spec), watcher = std::move(watcher),
                                  done = std::move(done)](const ReadResult& view) mutable {
    if (const auto refusal = Refusal()) return done(std::unexpected(*refusal));
    switch (view.status) {
      case ReadStatus::kReady: return done(Open(std::move(spec), std::move(watcher), view));
      case ReadStatus::kNoLeader: return done(std::unexpected(WatchRefusal::kOutOfTouch));
      case ReadStatus::kBehind: return done(std::unexpected(WatchRefusal::kBehind));
      case ReadStatus::kBusy: return done(std::unexpected(WatchRefusal::kBusy));
      case ReadStatus::kStopped: return done(std::unexpected(WatchRefusal::kStopped));
    }
  });
}

std::optional<WatchRefusal> Watchers::Refusal() const {
  const WatchLimits& limits = context_.options.watch;
  if (stopped_) return WatchRefusal::kStopped;
  if (barred_) return WatchRefusal::kStateWrong;
  if (!limits.on) return WatchRefusal::kOff;
  if (cursors_.size() >= limits.watches_max) return WatchRefusal::kTooMany;
  return std::nullopt;
}

// A read is served between two batches, so the next published change is the first one that `view` lacks.
WatchStart Watchers::Open(WatchSpec spec, std::shared_ptr<Watcher> watcher, const ReadResult& view) {
  CHECK_EQ(view.applied_end, driver_.applied_end());
  const WatchId id = cursors_.Add(std::move(spec), std::move(watcher));
  failing_since_.reset();
  if (!is_probing_) ProbeLater();
  return {id, view.state, view.applied_end};
}

// The probe needs the full view. An early view is also given while the apply hangs, when no watch gets its changes.
void Watchers::ProbeLater() {
  is_probing_ = cursors_.size() > 0;
  if (!is_probing_) return;
  probe_timer_.Set(context_.Now() + context_.options.raft.election_timeout_min, [this] {
    reads_.Add(Reads::View::kFull, [this](const ReadResult& view) { OnProbed(view.status); });
  });
}

// Some clients never watch again, so a failure that may pass ends nothing. Failures count from when the first one is
// noticed, because a process that was suspended has yet to read its messages.
void Watchers::OnProbed(ReadStatus status) {
  if (status == ReadStatus::kStopped || status == ReadStatus::kReady) {
    failing_since_.reset();
  } else {
    failing_since_ = failing_since_.value_or(context_.Now());
    const bool is_behind = status == ReadStatus::kBehind;
    const bool is_hopeless = is_behind ? !reads_.CanCatchUp() : !driver_.raft().membership().Contains(context_.id());
    if (is_hopeless ||
        context_.Now() >= *failing_since_ + context_.options.raft.election_timeout_max * kFailingElections) {
      cursors_.EndAll(is_behind ? WatchEnd::kBehind : WatchEnd::kOutOfTouch);
    }
  }
  ProbeLater();
}

void Watchers::SetBarred(bool barred) {
  barred_ = barred;
  if (barred) cursors_.EndAll(WatchEnd::kStateWrong);
}

void Watchers::Stop() {
  stopped_ = true;
  probe_timer_.Cancel();
  cursors_.EndAll(WatchEnd::kStopped);
}

}  // namespace metasrv::node
