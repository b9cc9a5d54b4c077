#include "node/watch/change_sequence.h"

#include <string>
#include <utility>

#include "sm/bulk/change_log.h"

namespace metasrv::node {

WatchMessage ToWatchMessage(const sm::Change& change) {
  meta::WatchResponse response;
  meta::Event& event = *response.mutable_event();
  event.set_key(change.key);
  if (change.after != nullptr) *event.mutable_current() = change.after->Decode();
  if (change.before != nullptr) *event.mutable_prev() = change.before->Decode();
  return std::make_shared<const std::string>(response.SerializeAsString());
}

// The key is the first field of the event, so the search ends within a few bytes.
ChangeItem::ChangeItem(const sm::Change& change)
    : message_(ToWatchMessage(change)),
      key_(std::string_view(*message_).substr(message_->find(change.key), change.key.size())),
      leaves_record_(change.after != nullptr) {}

bool ChangeItem::Concerns(const WatchSpec& spec) const {
  if (bulk_) return bulk_->MayChange(spec.range.begin, spec.range.end);
  return spec.range.Contains(key_) && Passes(spec.filter, leaves_record_);
}

std::size_t ChangeItem::memory() const { return kOverheadBytes + (bulk_ ? bulk_->bytes() : message_->size()); }

ChangeSequence::Iterator ChangeSequence::Append(ChangeItem item) {
  memory_ += item.memory();
  return items_.emplace_hint(items_.end(), next_position_++, std::move(item));
}

ChangeSequence::Iterator ChangeSequence::Erase(Iterator item) {
  memory_ -= item->second.memory();
  return items_.erase(item);
}

void ChangeSequence::Clear() {
  items_.clear();
  memory_ = 0;
}

}  // namespace metasrv::node
