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

// Feeds one watcher the changes of entries that have too many for one turn of the loop, and all that follows them. It
// reads them off the loop, a slice at a time and only as fast as the watcher takes them.
class WatchFeed {
 public:
  // The last call, which may destroy the feed. `is_drained`: the watcher has everything; otherwise it is too slow.
  using OnEnd = std::function<void(bool is_drained)>;
  using Log = std::shared_ptr<const sm::ChangeLog>;
  using Item = std::variant<SharedWatchMessage, Log>;

  // `spec` and `watcher` outlive the feed. It begins in a later turn, with the logs and messages added by then.
  WatchFeed(Context& context, const WatchSpec& spec, Watcher& watcher, std::shared_ptr<WatchLedger> ledger,
            OnEnd on_end);

  // False when the watcher is too slow: more than its buffer has been waiting behind the first log for too long.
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
  std::size_t bytes_ = 0;                     // of the items
  Instant fitted_at_;                         // when an added item last fitted into the buffer
  std::shared_ptr<sm::ChangeCursor> cursor_;  // into the first item
  Duration pause_;                            // before the next look at a watcher that has enough waiting
  Timer timer_;
  io::Lifetime lifetime_;
};

}  // namespace metasrv::node
