#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "common/time.h"
#include "node/watch.h"
#include "sm/read.h"

namespace metasrv::node {

// The messages that wait for one watcher, and how the watch ended. Nothing is ever left out, so that a watcher that
// falls behind can only be ended. Whoever shares it between threads guards it.
class WatchQueue {
 public:
  // One entry may change more than a buffer holds, and whoever reads as fast as it can is not behind.
  static constexpr Duration kBurstMax = Duration::Seconds(1);

  void SetLimit(std::size_t bytes) { bytes_max_ = bytes; }

  // False when the watcher is behind: more than the limit has been waiting for kBurstMax. Ignored after the end.
  [[nodiscard]] bool Push(SharedWatchMessage message, Instant now);
  // Forgets what waits. The first reason counts.
  void End(WatchEnd reason);

  // The oldest message; null when none waits.
  [[nodiscard]] SharedWatchMessage Pop();
  [[nodiscard]] bool empty() const { return messages_.empty(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] const std::optional<WatchEnd>& end() const { return end_; }

 private:
  std::deque<SharedWatchMessage> messages_;
  std::size_t bytes_ = 0;
  std::size_t bytes_max_ = 0;
  std::optional<Instant> full_since_;  // since when more than that waits
  std::optional<WatchEnd> end_;
};

// The initial flush of a watch (grpc-api.md §7.3): every record of the range in the state the watch began with, expired
// ones included and whatever the filter. Holds one row at a time. May be used on any one thread.
class WatchFlush {
 public:
  WatchFlush(std::shared_ptr<const sm::Snapshot> state, const KeyRange& range);

  // Valid until the next call; none at the end.
  [[nodiscard]] std::optional<sm::StoredRecord> Next();

 private:
  std::shared_ptr<const sm::Snapshot> state_;
  const KeyRange range_;
  std::optional<sm::PrefixScan> records_;  // opened by Next, which may block
};

}  // namespace metasrv::node
