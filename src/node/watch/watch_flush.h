#pragma once

#include <memory>
#include <optional>

#include "node/watch.h"
#include "sm/read.h"

namespace metasrv::node {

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
