#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "io/event_loop.h"

namespace metasrv::stores {

// Enforces the write-ahead rule: nothing that derives from a log entry reaches the disk before the entry does. A node
// applies committed entries without waiting for its own fsync, so the state store and the writer of the OUTLINE file
// wait at this barrier before they write (decision 0052). The log reports its writes through OnIssued and OnDurable.
// Used on the event loop.
class LogBarrier {
 public:
  void OnIssued() { ++issued_; }

  // The oldest `count` outstanding writes are durable. A failed write is never reported.
  void OnDurable(std::size_t count) {
    durable_ += count;
    for (; !waiting_.empty() && waiting_.front().first <= durable_; waiting_.pop_front()) waiting_.front().second();
  }

  // Runs `task` once all writes that were issued so far are durable, which may be at once. Tasks run in order.
  void AfterIssued(io::Closure task) {
    if (durable_ == issued_) return task();
    waiting_.emplace_back(issued_, std::move(task));
  }

 private:
  std::uint64_t issued_ = 0;
  std::uint64_t durable_ = 0;
  std::deque<std::pair<std::uint64_t, io::Closure>> waiting_;  // each task with the write count that it waits for
};

}  // namespace metasrv::stores
