#include "node/watch/watch_cursors.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/prng.h"
#include "node/knobs.h"

namespace metasrv::node {
namespace {

// A watch has this long to begin catching up, because one entry may change more than its buffer holds.
constexpr Duration kCheckInterval = Duration::Seconds(1);
// The inbox and the uncollected items may each take this share of the memory limit, on top of it.
constexpr std::size_t kSlackShare = 8;
// A watch may skip this many items even if the turn has no work left, so that every watch advances.
constexpr std::size_t kSkipsMin = 16;

}  // namespace

WatchCursors::WatchCursors(Context& context)
    : context_(context),
      bulk_reader_(context,
                   [this](const std::vector<WatchId>& waiting) {
                     Wake(waiting);
                     ScheduleWork();
                   }),
      index_(Prng(context.env.random_seed).Fork("watchers").Next()) {}

WatchId WatchCursors::Add(WatchSpec spec, std::shared_ptr<Watcher> watcher) {
  const WatchId id(++last_id_);
  cursors_[id].watcher = std::move(watcher);
  Enqueue(Join{id, std::move(spec)});
  DispatchInbox();
  return id;
}

void WatchCursors::Remove(WatchId id) {
  const auto removed = cursors_.extract(id);
  if (removed.empty() || removed.mapped().group == nullptr) return;
  WatchGroup& group = *removed.mapped().group;
  if (const auto index = removed.mapped().idle_index) {
    group.idle.back()->idle_index = index;
    group.idle[*index] = group.idle.back();
    group.idle.pop_back();
  } else {
    --lagging_;
    may_have_garbage_ = true;
  }
  if (--group.size == 0) {
    index_.Remove(group.spec->range, &group);
    groups_.erase(groups_.find(*group.spec));
  }
  ScheduleWork();
}

void WatchCursors::End(WatchId id, WatchEnd reason) {
  const std::shared_ptr<Watcher> watcher = cursors_.at(id).watcher;
  Remove(id);
  watcher->End(reason);
}

void WatchCursors::EndAll(WatchEnd reason) {
  while (!cursors_.empty()) End(cursors_.begin()->first, reason);
  inbox_.clear();
  sequence_.Clear();
  inbox_memory_ = collected_memory_ = 0;
  collection_.reset();
  turn_timer_.Cancel();
  check_timer_.Cancel();
}

bool WatchCursors::HoldsState(WatchId id) const {
  const auto found = cursors_.find(id);
  if (found == cursors_.end() || !found->second.lags()) return false;
  const WatchCursor& cursor = found->second;
  return cursor.slice || cursor.taken.bulk_entries < cursor.group->total.bulk_entries;
}

WatchFigures WatchCursors::figures() const {
  WatchFigures figures = figures_;
  figures.open = cursors_.size();
  figures.waiting_bytes = inbox_memory_ + sequence_.memory() + bulk_reader_.memory();
  return figures;
}

// --- Apply and dispatch

void WatchCursors::OnApplied(sm::Applied& applied) {
  if (cursors_.empty()) return;
  for (sm::Change& change : applied.changes) Enqueue(std::move(change));
  if (applied.bulk_changes) Enqueue(applied.bulk_changes);
  DispatchInbox();
}

std::size_t WatchCursors::MemoryOf(const Arrival& arrival) {
  if (const auto* change = std::get_if<sm::Change>(&arrival)) return sizeof(Arrival) + change->memory();
  const auto* bulk = std::get_if<std::shared_ptr<const sm::ChangeLog>>(&arrival);
  return sizeof(Arrival) + (bulk != nullptr ? (*bulk)->bytes() : 0);
}

void WatchCursors::Enqueue(Arrival arrival) {
  inbox_memory_ += MemoryOf(arrival);
  inbox_.push_back(std::move(arrival));
}

// A full inbox is dispatched beyond the work of one turn, which slows the writes down. No watch may be ended for it,
// because it is not known yet whose changes it holds.
void WatchCursors::DispatchInbox() {
  const std::size_t inbox_max = context_.options.watch.memory_bytes / kSlackShare;
  while (!inbox_.empty() && (!dispatch_work_.is_exhausted() || inbox_memory_ > inbox_max)) {
    dispatch_work_.Charge(1, 0);
    std::visit([this](const auto& arrival) { Dispatch(arrival); }, inbox_.front());
    inbox_memory_ -= MemoryOf(inbox_.front());
    inbox_.pop_front();
  }
  ScheduleWork();
}

void WatchCursors::Dispatch(const sm::Change& change) {
  auto item = sequence_.end();
  index_.ForEach(change.key, [&](WatchGroup* group) {
    dispatch_work_.Charge(1, 0);
    if (!Passes(group->spec->filter, change.after != nullptr)) return;
    if (item == sequence_.end()) {
      item = sequence_.Append(ChangeItem(change));
      dispatch_work_.Charge(sm::kRowsPerChange, item->second.memory());
    }
    Announce(item, *group);
  });
}

void WatchCursors::Dispatch(const std::shared_ptr<const sm::ChangeLog>& bulk) {
  dispatch_work_.Charge(groups_.size(), 0);
  const ChangeItem candidate(bulk);
  auto item = sequence_.end();
  for (auto& [spec, group] : groups_) {
    if (!candidate.Concerns(spec)) continue;
    if (item == sequence_.end()) item = sequence_.Append(candidate);
    Announce(item, group);
  }
}

void WatchCursors::Dispatch(const Join& join) {
  const auto cursor = cursors_.find(join.id);
  if (cursor == cursors_.end()) return;
  auto& [spec, group] = *groups_.try_emplace(join.spec).first;
  if (group.size++ == 0) {
    group.spec = &spec;
    index_.Add(spec.range, &group);
  }
  cursor->second.group = &group;
  cursor->second.taken = group.total;
  MakeIdle(cursor->second);
}

void WatchCursors::Announce(ChangeSequence::Iterator item, WatchGroup& group) {
  ++group.total.items;
  group.total.bytes += LagOf(item->second);
  if (item->second.bulk()) ++group.total.bulk_entries;
  lagging_ += group.idle.size();
  dispatch_work_.Charge(group.idle.size(), 0);
  for (WatchCursor* cursor : group.idle) {
    cursor->idle_index.reset();
    cursor->position = item->first;
    cursor->watcher->Wake();
  }
  group.idle.clear();
}

// A bulk entry counts as a share of the buffer, because it keeps a snapshot of the state alive.
std::size_t WatchCursors::LagOf(const ChangeItem& item) const {
  if (!item.bulk()) return item.message()->size();
  return item.bulk()->bytes() + context_.options.watch.buffer_bytes / knobs.lagging_bulk_entries_max;
}

// --- Feed

void WatchCursors::Feed(WatchId id) {
  const auto found = cursors_.find(id);
  if (found == cursors_.end() || !found->second.lags()) return;
  WatchCursor& cursor = found->second;
  Advance(id, cursor);
  if (cursor.lag() <= context_.options.watch.buffer_bytes) cursor.checked_lag = 0;
  may_have_garbage_ = true;
  ScheduleWork();
}

// A message that fills the connection stays in the sequence until the next feed, so that its memory is counted.
void WatchCursors::Advance(WatchId id, WatchCursor& cursor) {
  WatchGroup& group = *cursor.group;
  if (std::exchange(cursor.sending_bytes, 0) != 0) ++cursor.position;
  const std::size_t skipped_max = std::max(context_.options.loop_work.rows, skipped_items_ + kSkipsMin);
  for (auto next = sequence_.From(cursor.position); cursor.slice || cursor.taken.items < group.total.items; ++next) {
    CHECK(next != sequence_.end());
    const auto& [position, item] = *next;
    cursor.position = position;
    if (!cursor.slice) {
      if (!item.Concerns(*group.spec)) {
        if (++skipped_items_ > skipped_max) return interrupted_.push_back(id);
        continue;
      }
      ++cursor.taken.items;
      cursor.taken.bytes += LagOf(item);
      if (item.bulk()) ++cursor.taken.bulk_entries;
    }
    if (item.bulk()) {
      if (!AdvanceInBulk(id, cursor, item)) return;
    } else if (!cursor.watcher->Take(item.message())) {
      cursor.sending_bytes = item.memory();
      return;
    }
  }
  --lagging_;
  MakeIdle(cursor);
}

bool WatchCursors::AdvanceInBulk(WatchId id, WatchCursor& cursor, const ChangeItem& item) {
  WatchGroup& group = *cursor.group;
  const auto enter = [&](std::weak_ptr<BulkSlice>& shared, const sm::ChangeCursor::Position& from) {
    cursor.slice = bulk_reader_.SliceAt(shared, item.bulk(), *group.spec, from);
    cursor.slice_index = 0;
    if (!cursor.slice->is_read) cursor.slice->waiting.push_back(id);
  };
  if (!cursor.slice) {
    if (std::exchange(group.bulk_position, cursor.position) != cursor.position) group.first_slice.reset();
    enter(group.first_slice, {});
  }
  while (cursor.slice->is_read) {
    BulkSlice& slice = *cursor.slice;
    while (cursor.slice_index < slice.messages.size()) {
      if (!cursor.watcher->Take(slice.messages[cursor.slice_index++])) return false;
    }
    if (!slice.rest) {
      cursor.slice.reset();
      return true;
    }
    enter(slice.next, *slice.rest);
  }
  return false;
}

void WatchCursors::MakeIdle(WatchCursor& cursor) {
  cursor.idle_index = cursor.group->idle.size();
  cursor.group->idle.push_back(&cursor);
}

void WatchCursors::Wake(const std::vector<WatchId>& ids) {
  for (const WatchId id : ids) {
    if (const auto cursor = cursors_.find(id); cursor != cursors_.end()) cursor->second.watcher->Wake();
  }
}

// --- Turns

// The work of a turn is renewed only when half of it is spent, so that an ordinary write sets no timer.
void WatchCursors::ScheduleWork() {
  const sm::WorkLimit full = context_.options.loop_work;
  if (lagging_ == 0 && sequence_.size() <= full.rows) {
    sequence_.Clear();
    collected_memory_ = 0;
    collection_.reset();
  }
  const std::size_t slack = context_.options.watch.memory_bytes / kSlackShare;
  if (!collection_ && sequence_.memory() + bulk_reader_.memory() > collected_memory_ + slack) BeginCollection();
  const sm::WorkLimit left = dispatch_work_.RemainingOf(full);
  const bool is_half_spent = 2 * left.rows < full.rows || 2 * left.bytes < full.bytes || 2 * skipped_items_ > full.rows;
  const bool has_work = !inbox_.empty() || !interrupted_.empty() || collection_;
  if (is_half_spent || has_work) turn_timer_.SetAtLatest(context_.Now(), [this] { OnNextTurn(); });
  if (sequence_.size() > 0 && !check_timer_.is_set())
    check_timer_.Set(context_.Now() + kCheckInterval, [this] { CheckLags(); });
}

void WatchCursors::OnNextTurn() {
  dispatch_work_ = sm::WorkMeter(context_.options.loop_work);
  skipped_items_ = 0;
  Wake(std::exchange(interrupted_, {}));
  if (collection_) Collect();
  DispatchInbox();
}

// A watch is too slow if its lag exceeds the buffer at two checks in a row, and has not shrunk in between.
void WatchCursors::CheckLags() {
  const std::size_t buffer_bytes = context_.options.watch.buffer_bytes;
  std::vector<WatchId> too_slow;
  for (auto& [id, cursor] : cursors_) {
    if (!cursor.lags() || cursor.watcher->is_flushing()) continue;
    const std::uint64_t earlier_lag = std::exchange(cursor.checked_lag, cursor.lag());
    if (earlier_lag > buffer_bytes && cursor.lag() >= earlier_lag) too_slow.push_back(id);
  }
  figures_.ended_too_slow += too_slow.size();
  for (const WatchId id : too_slow) End(id, WatchEnd::kTooSlow);
  if (may_have_garbage_ && !collection_) BeginCollection();
  ScheduleWork();
}

// --- Collect

void WatchCursors::BeginCollection() {
  for (auto& [spec, group] : groups_) group.oldest = UINT64_MAX;
  for (const auto& [id, cursor] : cursors_) {
    if (cursor.lags()) cursor.group->oldest = std::min(cursor.group->oldest, cursor.position);
  }
  may_have_garbage_ = false;
  collection_ = {.end = sequence_.next_position()};
}

// A turn collects four times as many items as it can dispatch, so that a collection ends before much has been added.
void WatchCursors::Collect() {
  Collection& collection = *collection_;
  sm::WorkMeter work({.rows = 4 * context_.options.loop_work.rows});
  for (auto item = sequence_.From(collection.next); item != sequence_.end() && item->first < collection.end;) {
    collection.next = item->first;
    if (work.is_exhausted()) return;
    if (IsNeeded(item, work)) {
      collection.kept_memory += item->second.memory();
      collection.largest_memory = std::max(collection.largest_memory, item->second.memory());
      ++item;
    } else {
      item = sequence_.Erase(item);
    }
  }
  KeepWithinMemory(*std::exchange(collection_, std::nullopt));
}

bool WatchCursors::IsNeeded(ChangeSequence::Iterator item, sm::WorkMeter& work) const {
  const auto needs = [&](const WatchGroup* group) {
    work.Charge(1, 0);
    return group->oldest <= item->first && item->second.Concerns(*group->spec);
  };
  work.Charge(1, 0);
  if (!item->second.bulk()) return index_.AnyOf(item->second.key(), needs);
  return std::ranges::any_of(groups_, [&](const auto& entry) { return needs(&entry.second); });
}

std::uint64_t WatchCursor::held_memory() const {
  const std::uint64_t overhead = (group->total.items - taken.items) * ChangeItem::kOverheadBytes;
  return lag() + overhead + sending_bytes + (slice ? slice->memory : 0);
}

// The largest item or slice is allowed on top of the limit, so that a change of any size reaches a watch that reads.
// Watches that hold about equally much end together, because they mostly hold the same items.
void WatchCursors::KeepWithinMemory(const Collection& collection) {
  collected_memory_ = collection.kept_memory + bulk_reader_.memory();
  const std::size_t limit = context_.options.watch.memory_bytes;
  if (collected_memory_ <= limit) return;
  std::size_t allowance = collection.largest_memory;
  std::uint64_t most = 0;
  for (const auto& [id, cursor] : cursors_) {
    if (cursor.slice) allowance = std::max(allowance, cursor.slice->memory);
    if (cursor.lags()) most = std::max(most, cursor.held_memory());
  }
  if (collected_memory_ - allowance <= limit) return;
  std::vector<WatchId> largest;
  for (const auto& [id, cursor] : cursors_) {
    if (cursor.lags() && cursor.held_memory() >= most - most / kSlackShare) largest.push_back(id);
  }
  figures_.ended_no_memory += largest.size();
  for (const WatchId id : largest) End(id, WatchEnd::kNoMemory);
  BeginCollection();
}

}  // namespace metasrv::node
