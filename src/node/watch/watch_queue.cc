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

WatchFlush::Step WatchFlush::Next() {
  meta::WatchResponse response;
  if (!records_) records_.emplace(*state_, range_.begin, range_.end, WallMillis(0));
  auto item = records_->Next();
  if (item) {
    response.set_is_initialization(true);
    response.mutable_event()->set_key(std::move(*item->mutable_key()));
    *response.mutable_event()->mutable_current() = std::move(*item->mutable_value());
  }
  return {std::make_shared<WatchMessage>(response, nullptr), !item};
}

}  // namespace metasrv::node
