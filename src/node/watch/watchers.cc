#include "node/watch/watchers.h"

#include <algorithm>
#include <span>
#include <utility>

#include "common/check.h"
#include "common/prng.h"
#include "sm/bulk/change_log.h"

namespace metasrv::node {
namespace {

// Probes may fail for so many election timeouts, which is longer than an election that has to be repeated.
constexpr std::int64_t kFailingElections = 10;

// Fewer changes than this share of a turn's work are not worth a feed for each watch.
constexpr std::size_t kFeedShare = 512;

WatchFeed::Log ToLog(std::span<sm::Change> changes) {
  auto log = std::make_shared<sm::ChangeLog>();
  for (sm::Change& change : changes) log->Add(std::move(change));
  return log;
}

// The same log, counted in `ledger` for as long as it is held.
WatchFeed::Log Counted(WatchFeed::Log log, const std::shared_ptr<WatchLedger>& ledger) {
  ledger->fetch_add(log->bytes(), std::memory_order_relaxed);
  const sm::ChangeLog* const address = log.get();
  return {address, [log = std::move(log), ledger](const sm::ChangeLog*) {
            ledger->fetch_sub(log->bytes(), std::memory_order_relaxed);
          }};
}

}  // namespace

Watchers::Watchers(Context& context, const RaftDriver& driver, Reads& reads)
    : context_(context),
      driver_(driver),
      reads_(reads),
      index_(Prng(context.env.random_seed).Fork("watchers").Next()) {}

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
  if (watches_.size() >= limits.watches_max) return WatchRefusal::kTooMany;
  return std::nullopt;
}

// A read is served between two batches, so the next published change is the first one that `view` lacks.
WatchStart Watchers::Open(WatchSpec spec, std::shared_ptr<Watcher> watcher, const ReadResult& view) {
  CHECK_EQ(view.applied_end, driver_.applied_end());
  const WatchId id(++last_id_);
  Watch& added = watches_.try_emplace(id, Watch{std::move(spec), std::move(watcher)}).first->second;
  index_.Add(added.spec.range, {id, &added.spec, added.watcher.get()});
  failing_since_.reset();
  if (!is_probing_) ProbeLater();
  return {id, view.state, view.applied_end, context_.options.watch.buffer_bytes};
}

void Watchers::Forget(WatchId id) {
  const auto found = watches_.find(id);
  if (found == watches_.end()) return;
  index_.Remove(found->second.spec.range, id);
  feeds_.erase(id);
  watches_.erase(found);
}

void Watchers::End(Watches::iterator watch, WatchEnd reason) {
  const std::shared_ptr<Watcher> watcher = watch->second.watcher;
  Forget(watch->first);
  watcher->End(reason);
}

void Watchers::OnApplied(sm::Applied& applied) {
  if (watches_.empty() || (applied.changes.empty() && !applied.bulk_changes)) return;
  const std::size_t pushes_max = context_.options.loop_work.rows;
  std::span<sm::Change> rest(applied.changes);
  for (std::size_t pushes = 0; !rest.empty(); rest = rest.subspan(1)) {
    if (pushes > pushes_max && rest.size() > pushes_max / kFeedShare) break;
    pushes += Publish(rest.front());
  }
  if (!rest.empty()) Publish(ToLog(rest));
  if (applied.bulk_changes) Publish(applied.bulk_changes);
  KeepWithinMemory();
}

std::size_t Watchers::Publish(const sm::Change& change) {
  SharedWatchMessage message;
  std::size_t pushes = 0;
  index_.ForEach(change.key, [&](const RangeIndex::Entry& entry) {
    if (!Passes(entry.spec->filter, change.after != nullptr)) return;
    if (!message) message = ToWatchMessage(change, ledger_);
    const auto feed = feeds_.find(entry.id);
    if (!(feed == feeds_.end() ? entry.watcher->Push(message) : feed->second.Add(message)))
      too_slow_.push_back(entry.id);
    ++pushes;
  });
  EndTooSlow();
  return pushes;
}

void Watchers::Publish(WatchFeed::Log log) {
  log = Counted(std::move(log), ledger_);
  for (const auto& [id, watch] : watches_) {
    if (!log->MayChange(watch.spec.range.begin, watch.spec.range.end)) continue;
    if (!FeedOf(id, watch).Add(log)) too_slow_.push_back(id);
  }
  EndTooSlow();
}

WatchFeed& Watchers::FeedOf(WatchId id, const Watch& watch) {
  const auto on_end = [this, id](bool is_drained) {
    feeds_.erase(id);
    if (!is_drained) too_slow_.push_back(id);
    EndTooSlow();
  };
  return feeds_.try_emplace(id, context_, watch.spec, *watch.watcher, ledger_, on_end).first->second;
}

void Watchers::EndTooSlow() {
  for (const WatchId id : std::exchange(too_slow_, {})) {
    ++figures_.ended_too_slow;
    End(watches_.find(id), WatchEnd::kTooSlow);
  }
}

std::size_t Watchers::BacklogOf(const Watches::value_type& watch) const {
  const auto feed = feeds_.find(watch.first);
  return watch.second.watcher->backlog() + (feed == feeds_.end() ? 0 : feed->second.bytes());
}

// The buffers share their messages, so that all of them together hold far less than their sum as a rule.
void Watchers::KeepWithinMemory() {
  while (ledger_->load(std::memory_order_relaxed) > context_.options.watch.memory_bytes && !watches_.empty()) {
    const auto largest = std::ranges::max_element(watches_, {}, [this](const auto& watch) { return BacklogOf(watch); });
    if (BacklogOf(*largest) == 0) return;  // what is left is on its way
    ++figures_.ended_no_memory;
    End(largest, WatchEnd::kNoMemory);
  }
}

// The probe needs the full view. An early view is also given while the apply hangs, when no watch gets its changes.
void Watchers::ProbeLater() {
  is_probing_ = !watches_.empty();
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
      EndAll(is_behind ? WatchEnd::kBehind : WatchEnd::kOutOfTouch);
    }
  }
  ProbeLater();
}

void Watchers::EndAll(WatchEnd reason) {
  while (!watches_.empty()) End(watches_.begin(), reason);
}

void Watchers::SetBarred(bool barred) {
  barred_ = barred;
  if (barred) EndAll(WatchEnd::kStateWrong);
}

void Watchers::Stop() {
  stopped_ = true;
  probe_timer_.Cancel();
  EndAll(WatchEnd::kStopped);
}

WatchFigures Watchers::figures() const {
  WatchFigures figures = figures_;
  figures.open = watches_.size();
  figures.waiting_bytes = ledger_->load(std::memory_order_relaxed);
  return figures;
}

}  // namespace metasrv::node
