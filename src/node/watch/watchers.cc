#include "node/watch/watchers.h"

#include <algorithm>
#include <span>
#include <utility>

#include "common/prng.h"
#include "sm/bulk/change_log.h"
#include "sm/read.h"

namespace metasrv::node {
namespace {

// So many election timeouts without a leader are more than an election that has to be repeated.
constexpr std::int64_t kSilentElections = 10;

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

Watchers::Watchers(Context& context, const RaftDriver& driver)
    : context_(context), driver_(driver), index_(Prng(context.env.random_seed).Fork("watchers").Next()) {}

std::expected<WatchStart, WatchRefusal> Watchers::Begin(const WatchSpec& spec, std::shared_ptr<Watcher> watcher) {
  const WatchLimits& limits = context_.options.watch;
  if (stopped_) return std::unexpected(WatchRefusal::kStopped);
  if (barred_) return std::unexpected(WatchRefusal::kStateWrong);
  if (!limits.on) return std::unexpected(WatchRefusal::kOff);
  if (IsOutOfTouch()) return std::unexpected(WatchRefusal::kOutOfTouch);
  if (watches_.size() >= limits.watches_max) return std::unexpected(WatchRefusal::kTooMany);
  const WatchId id(++last_id_);
  auto state = context_.env.state_store.NewSnapshot();
  // Entries that are applied together become readable together and are told one by one: one who begins in between has
  // the rest of them in its state.
  const auto last = sm::ReadLastApplied(*state);
  const LogIndex from = last ? last->index.Next() : LogIndex(0);
  const auto added = watches_.try_emplace(id, Watch{spec, std::move(watcher), from}).first;
  index_.Add(spec.range, {id, &added->second.spec, from, added->second.watcher.get()});
  return WatchStart{id, std::move(state), from, limits.buffer_bytes};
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
    pushes += Publish(applied.id.index, rest.front());
  }
  if (!rest.empty()) Publish(applied.id.index, ToLog(rest));
  if (applied.bulk_changes) Publish(applied.id.index, applied.bulk_changes);
  KeepWithinMemory();
}

std::size_t Watchers::Publish(LogIndex index, const sm::Change& change) {
  SharedWatchMessage message;
  std::size_t pushes = 0;
  index_.ForEach(change.key, [&](const RangeIndex::Entry& entry) {
    if (index < entry.from || !Passes(entry.spec->filter, change.after != nullptr)) return;
    if (!message) message = ToWatchMessage(change, ledger_);
    const auto feed = feeds_.find(entry.id);
    if (!(feed == feeds_.end() ? entry.watcher->Push(message) : feed->second.Add(message)))
      too_slow_.push_back(entry.id);
    ++pushes;
  });
  EndTooSlow();
  return pushes;
}

void Watchers::Publish(LogIndex index, WatchFeed::Log log) {
  log = Counted(std::move(log), ledger_);
  for (const auto& [id, watch] : watches_) {
    if (index < watch.from || !log->MayChange(watch.spec.range.begin, watch.spec.range.end)) continue;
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

// The silence begins when it is noticed, not with the leader's last word: a process that was suspended has yet to read
// what has come meanwhile.
void Watchers::OnQuiet() {
  if (driver_.raft().LeaderIsFresh()) return silent_since_.reset();
  if (!silent_since_) {
    silent_since_ = context_.Now();
    // A candidate backs off, so its next step may come several election timeouts late.
    silence_timer_.Set(SilenceEnd(), [this] { OnQuiet(); });
  }
  if (IsOutOfTouch()) EndAll(WatchEnd::kOutOfTouch);
}

Instant Watchers::SilenceEnd() const {
  return silent_since_.value() + context_.options.raft.election_timeout_max * kSilentElections;
}

bool Watchers::IsOutOfTouch() const {
  if (!silent_since_) return false;
  const Membership& membership = driver_.raft().membership();
  const bool is_removed = !membership.configs.empty() && !membership.Contains(context_.id());
  return is_removed || context_.Now() >= SilenceEnd();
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
  silence_timer_.Cancel();
  EndAll(WatchEnd::kStopped);
}

WatchFigures Watchers::figures() const {
  WatchFigures figures = figures_;
  figures.open = watches_.size();
  figures.waiting_bytes = ledger_->load(std::memory_order_relaxed);
  return figures;
}

}  // namespace metasrv::node
