#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string_view>

#include "node/watch.h"
#include "sm/applied.h"

namespace metasrv::node {

// A position in the sequence of a node's changes. Positions grow in log order, and are never used again.
using ChangePosition = std::uint64_t;

[[nodiscard]] WatchMessage ToWatchMessage(const sm::Change& change);

// One item of the sequence: a single change, encoded once for all its watches, or the changes of a bulk entry.
class ChangeItem {
 public:
  // The memory of an item beside its message: the node of the map, the shared string, and their allocation headers.
  static constexpr std::size_t kOverheadBytes = 192;

  explicit ChangeItem(const sm::Change& change);
  explicit ChangeItem(std::shared_ptr<const sm::ChangeLog> bulk) : bulk_(std::move(bulk)) {}

  // Returns whether the item has a change for `spec`. For a bulk entry the answer may be a false positive.
  [[nodiscard]] bool Concerns(const WatchSpec& spec) const;
  // Exactly one of `message` and `bulk` is set. `key` belongs to the message.
  [[nodiscard]] const WatchMessage& message() const { return message_; }
  [[nodiscard]] std::string_view key() const { return key_; }
  [[nodiscard]] const std::shared_ptr<const sm::ChangeLog>& bulk() const { return bulk_; }
  [[nodiscard]] std::size_t memory() const;

 private:
  WatchMessage message_;
  std::string_view key_;  // points into `message_`
  bool leaves_record_ = false;
  std::shared_ptr<const sm::ChangeLog> bulk_;
};

// The changes that some watch has yet to take, in log order, and the memory that they occupy.
class ChangeSequence {
 public:
  using Iterator = std::map<ChangePosition, ChangeItem>::const_iterator;

  Iterator Append(ChangeItem item);
  Iterator Erase(Iterator item);
  void Clear();

  // Returns the first item at or after `position`.
  [[nodiscard]] Iterator From(ChangePosition position) const { return items_.lower_bound(position); }
  [[nodiscard]] Iterator end() const { return items_.end(); }
  [[nodiscard]] ChangePosition next_position() const { return next_position_; }
  [[nodiscard]] std::size_t size() const { return items_.size(); }
  [[nodiscard]] std::size_t memory() const { return memory_; }

 private:
  std::map<ChangePosition, ChangeItem> items_;
  ChangePosition next_position_ = 0;
  std::size_t memory_ = 0;
};

}  // namespace metasrv::node
