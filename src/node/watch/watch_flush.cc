#include "node/watch/watch_flush.h"

#include <utility>

namespace metasrv::node {

WatchFlush::WatchFlush(std::shared_ptr<const sm::Snapshot> state, const KeyRange& range)
    : state_(std::move(state)), range_(range) {}

std::optional<sm::StoredRecord> WatchFlush::Next() {
  if (!records_) records_.emplace(*state_, range_.begin, range_.end, WallMillis(0));
  return records_->NextStored();
}

}  // namespace metasrv::node
