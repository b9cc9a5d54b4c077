#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "node/context.h"
#include "node/watch.h"
#include "node/watch/bulk_reader.h"
#include "node/watch/change_sequence.h"
#include "node/watch/range_index.h"

namespace metasrv::node {

struct WatchCursor;

struct ChangeAmount {
  std::uint64_t items = 0;
  std::uint64_t bytes = 0;
  std::uint64_t bulk_entries = 0;
};

// The watches that have one spec. A change costs a group the same, however many of its watches lag.
struct WatchGroup {
  const WatchSpec* spec = nullptr;
  std::size_t size = 0;
  ChangeAmount total;  // of all items that were dispatched to the group
  std::vector<WatchCursor*> idle;
  ChangePosition oldest = UINT64_MAX;  // the group needs no earlier item, as of the start of the collection
  ChangePosition bulk_position = 0;    // the item to which `first_slice` belongs
  std::weak_ptr<BulkSlice> first_slice;
};

// The position of one watch in the sequence.
struct WatchCursor {
  std::shared_ptr<Watcher> watcher;
  WatchGroup* group = nullptr;  // null until the earlier changes in the inbox are dispatched
  // The index in WatchGroup::idle, while the watch has taken everything. The fields below it apply only to other
  // watches.
  std::optional<std::size_t> idle_index;
  ChangeAmount taken;             // the part of WatchGroup::total that the watch has reached
  ChangePosition position = 0;    // the watch needs no earlier item
  std::size_t sending_bytes = 0;  // not 0 while the connection is sending the message at `position`
  std::shared_ptr<BulkSlice> slice;
  std::size_t slice_index = 0;
  std::uint64_t checked_lag = 0;  // the lag at the last check, unless it has fitted into the buffer since

  [[nodiscard]] bool lags() const { return group != nullptr && !idle_index; }
  [[nodiscard]] std::uint64_t lag() const { return group->total.bytes - taken.bytes; }
  [[nodiscard]] std::uint64_t held_memory() const;
};

// The open watches, as cursors into one sequence of changes (decision 0023). A change takes four steps, and each does a
// bounded amount of work in one turn of the loop.
//
//   apply     puts the change into the inbox, at a cost that does not depend on the watches
//   dispatch  appends it to the sequence if a group of equal watches wants it, and wakes those that are idle
//   feed      advances one watch, as far as its connection can send
//   collect   drops the items that every watch has passed, and ends watches if the rest exceeds the memory limit
class WatchCursors {
 public:
  explicit WatchCursors(Context& context);

  // Opens a watch that gets the changes of the entries that are applied from now on.
  [[nodiscard]] WatchId Add(WatchSpec spec, std::shared_ptr<Watcher> watcher);
  // Forgets the watch without another call of its watcher. Unknown ids are ignored.
  void Remove(WatchId id);
  void EndAll(WatchEnd reason);

  // Takes the changes out of `applied`, if a watch is open.
  void OnApplied(sm::Applied& applied);
  // See Node::FeedWatch.
  void Feed(WatchId id);

  [[nodiscard]] std::size_t size() const { return cursors_.size(); }
  // Returns whether some watch has yet to take an applied change.
  [[nodiscard]] bool is_feeding() const { return !inbox_.empty() || lagging_ > 0; }
  // See Node::WatchHoldsState.
  [[nodiscard]] bool HoldsState(WatchId id) const;
  [[nodiscard]] WatchFigures figures() const;

 private:
  struct Join {
    WatchId id;
    WatchSpec spec;
  };
  using Arrival = std::variant<sm::Change, std::shared_ptr<const sm::ChangeLog>, Join>;
  struct Collection {
    ChangePosition next = 0;
    ChangePosition end = 0;
    std::size_t kept_memory = 0;
    std::size_t largest_memory = 0;  // of one kept item
  };

  [[nodiscard]] static std::size_t MemoryOf(const Arrival& arrival);
  void Enqueue(Arrival arrival);
  void DispatchInbox();
  void Dispatch(const sm::Change& change);
  void Dispatch(const std::shared_ptr<const sm::ChangeLog>& bulk);
  void Dispatch(const Join& join);
  void Announce(ChangeSequence::Iterator item, WatchGroup& group);
  [[nodiscard]] std::size_t LagOf(const ChangeItem& item) const;

  void Advance(WatchId id, WatchCursor& cursor);
  // Returns true if the watch has taken all of the bulk entry.
  [[nodiscard]] bool AdvanceInBulk(WatchId id, WatchCursor& cursor, const ChangeItem& item);
  static void MakeIdle(WatchCursor& cursor);
  void Wake(const std::vector<WatchId>& ids);

  void ScheduleWork();
  void OnNextTurn();
  void CheckLags();
  void BeginCollection();
  void Collect();
  [[nodiscard]] bool IsNeeded(ChangeSequence::Iterator item, sm::WorkMeter& work) const;
  void KeepWithinMemory(const Collection& collection);
  void End(WatchId id, WatchEnd reason);

  Context& context_;
  BulkReader bulk_reader_;  // declared before the cursors, which hold its slices
  std::deque<Arrival> inbox_;
  std::size_t inbox_memory_ = 0;
  ChangeSequence sequence_;
  std::map<WatchSpec, WatchGroup> groups_;
  RangeIndex index_;
  std::map<WatchId, WatchCursor> cursors_;
  std::uint64_t last_id_ = 0;
  std::size_t lagging_ = 0;  // the number of cursors that lag
  WatchFigures figures_;

  sm::WorkMeter dispatch_work_{context_.options.loop_work};  // of this turn
  std::size_t skipped_items_ = 0;                            // the items of other ranges that this turn has passed
  std::vector<WatchId> interrupted_;                         // the watches that go on skipping in the next turn
  std::optional<Collection> collection_;
  std::size_t collected_memory_ = 0;  // what the last collection has left
  bool may_have_garbage_ = false;     // a watch has advanced or ended since the last collection began
  Timer turn_timer_{context_.env.loop};
  Timer check_timer_{context_.env.loop};
};

}  // namespace metasrv::node
