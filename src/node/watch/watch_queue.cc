#include "node/watch/watch_queue.h"

#include <utility>

namespace metasrv::node {

bool WatchQueue::Push(SharedWatchMessage message, Instant now) {
  if (end_) return true;
  bytes_ += message->cost();
  messages_.push_back(std::move(message));
  if (bytes_ <= bytes_max_) return true;
  if (!full_since_) full_since_ = now;
  return now - *full_since_ < kBurstMax;
}

void WatchQueue::End(WatchEnd reason) {
  if (end_) return;
  end_ = reason;
  messages_ = {};
  bytes_ = 0;
}

SharedWatchMessage WatchQueue::Pop() {
  if (messages_.empty()) return nullptr;
  SharedWatchMessage message = std::move(messages_.front());
  messages_.pop_front();
  bytes_ -= message->cost();
  if (bytes_ <= bytes_max_) full_since_.reset();
  return message;
}

WatchFlush::WatchFlush(std::shared_ptr<const sm::Snapshot> state, const KeyRange& range)
    : state_(std::move(state)), range_(range) {}

std::optional<sm::StoredRecord> WatchFlush::Next() {
  if (!records_) records_.emplace(*state_, range_.begin, range_.end, WallMillis(0));
  return records_->NextStored();
}

}  // namespace metasrv::node
