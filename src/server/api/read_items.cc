#include "server/api/read_items.h"

#include <algorithm>
#include <span>
#include <utility>

#include "net/messages.h"
#include "sm/work_meter.h"

namespace metasrv::server {
namespace {

// Finding a row costs about as much as copying this many bytes.
constexpr std::size_t kBytesPerRow = 256;

sm::WorkMeter MeterFor(std::size_t batch_bytes) { return sm::WorkMeter({batch_bytes / kBytesPerRow + 1, batch_bytes}); }

// Returns an upper bound on the bytes that the items for `keys` need in addition to their records.
std::size_t ItemsOverhead(std::span<const std::string> keys) {
  constexpr std::size_t kFieldHeadBytesMax = 6;
  std::size_t bytes = 0;
  for (const std::string& key : keys) bytes += net::kMessageHead + 2 * kFieldHeadBytesMax + key.size();
  return bytes;
}

}  // namespace

std::shared_ptr<const sm::Reader> UntilCancelled(std::shared_ptr<const sm::Reader> state, net::ServerCall& call) {
  struct View {
    std::shared_ptr<const sm::Reader> state;
    net::Cancelled cancelled;
    sm::WorkMeter meter{{}, cancelled.get()};
    sm::MeteredReader rows{*state, meter, sm::MeteredReader::Mode::kBlocking};
  };
  const auto view = std::make_shared<View>(std::move(state), call.cancelled());
  return {view, &view->rows};
}

bool KeyItems::TryFirst(std::size_t batch_bytes, Batch& batch) {
  if (is_grouped_) return false;
  sm::WorkMeter meter = MeterFor(batch_bytes);
  const sm::MeteredReader rows(*state_, meter, sm::MeteredReader::Mode::kNonBlocking);
  // Once a read would block, the remaining reads only prefetch their rows.
  for (std::size_t i = 0; i < keys_.size() && !meter.is_exhausted(); ++i) {
    const std::optional<std::string> record = sm::GetStored(rows, keys_[i], now_);
    if (meter.is_blocked()) continue;
    batch.AddItem(keys_[i], record);
    ++next_;
  }
  return next_ == keys_.size();
}

bool KeyItems::operator()(Batch& batch) {
  is_grouped_ = is_grouped_ && AddGroup(batch);
  if (!is_grouped_) {
    const std::string& key = keys_[next_++];
    batch.AddItem(key, sm::GetStored(*state_, key, now_));
  }
  return next_ < keys_.size();
}

bool KeyItems::AddGroup(Batch& batch) {
  const auto group = std::span(keys_).subspan(next_, std::min(api_knobs.group_keys, keys_.size() - next_));
  const auto records = sm::GetManyStored(*state_, group, now_, api_knobs.group_bytes_max);
  if (!records) return false;
  batch.bytes.reserve(batch.bytes.size() + records->bytes + ItemsOverhead(group));
  for (std::size_t i = 0; i < group.size(); ++i) batch.AddItem(group[i], records->of_key[i]);
  next_ += group.size();
  return true;
}

bool ListItems::TryFirst(std::size_t batch_bytes, Batch& batch) {
  sm::WorkMeter meter = MeterFor(batch_bytes);
  const sm::MeteredReader rows(*state_, meter, sm::MeteredReader::Mode::kNonBlocking);
  sm::PrefixScan scan(rows, prefix_, now_);
  for (std::optional<sm::StoredRecord> record; left_ > 0 && (record = scan.NextStored()); --left_) {
    batch.AddItem(record->key, record->value);
    last_key_ = record->key;
  }
  return left_ == 0 || meter.is_complete();
}

BatchMaker::Make ListItems::Rest(net::ServerCall& call) && {
  state_ = UntilCancelled(std::move(state_), call);
  return std::move(*this);
}

bool ListItems::operator()(Batch& batch) {
  if (left_ == 0) return false;
  if (!scan_) scan_ = std::make_unique<sm::PrefixScan>(*state_, prefix_, now_, last_key_ ? *last_key_ + '\0' : prefix_);
  const std::optional<sm::StoredRecord> record = scan_->NextStored();
  if (!record) return false;
  --left_;
  batch.AddItem(record->key, record->value);
  return true;
}

}  // namespace metasrv::server
