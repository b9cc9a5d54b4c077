#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <variant>
#include <vector>

#include "node/context.h"
#include "node/watch.h"
#include "sm/applied.h"

namespace metasrv::sm {
class ChangeCursor;
}

namespace metasrv::node {

[[nodiscard]] SharedWatchMessage ToWatchMessage(const sm::Change& change, std::shared_ptr<WatchLedger> ledger);

// Feeds one watcher the changes of entries that have too many changes for one turn of the event loop, and everything
// that follows them. It reads the changes on a background thread, a slice at a time, and only as fast as the watcher
// consumes them.
class WatchFeed {
 public:
  // The feed's last callback, which may destroy it. `is_drained` is true if the watcher has received everything, and
  // false if it is too slow.
  using OnEnd = std::function<void(bool is_drained)>;
  using Log = std::shared_ptr<const sm::ChangeLog>;
  using Item = std::variant<SharedWatchMessage, Log>;

  // `spec` and `watcher` must outlive the feed. The feed starts in a later turn, with the items added by then.
  WatchFeed(Context& context, const WatchSpec& spec, Watcher& watcher, std::shared_ptr<WatchLedger> ledger,
            OnEnd on_end);

  // Queues `item`. Returns false if the watcher is too slow: the items behind the first one have exceeded its buffer
  // for too long.
  [[nodiscard]] bool Add(Item item);
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  [[nodiscard]] std::size_t CostOf(const Item& item) const;
  void PopFront();
  void Drain();
  void End(bool is_drained);
  void ReadSlice();
  void OnSlice(const std::vector<SharedWatchMessage>& messages);

  Context& context_;
  const WatchSpec& spec_;
  Watcher& watcher_;
  const std::shared_ptr<WatchLedger> ledger_;
  const OnEnd on_end_;
  std::deque<Item> items_;
  std::size_t bytes_ = 0;                     // the total cost of `items_`
  Instant fitted_at_;                         // when an added item last fitted into the buffer
  std::shared_ptr<sm::ChangeCursor> cursor_;  // the read position in the change log at the front of `items_`
  Duration pause_;                            // the backoff before a watcher with a full backlog is checked again
  Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace metasrv::node
