#include "sm/record_table.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <memory>

#include "sm/key_order.h"
#include "sm/knobs.h"
#include "sm/layout.h"

namespace metasrv::sm {
namespace {

constexpr std::size_t kBucketsMin = 16;

std::size_t HashOf(std::string_view key) { return std::hash<std::string_view>()(key); }

}  // namespace

RecordTable::~RecordTable() {
  for (RecordSlot* const slot : slots_) std::destroy_at(slot);
}

void RecordTable::Reserve(std::size_t count) {
  const std::size_t needed = 2 * (slots_.size() + count);
  if (needed <= buckets_.size()) return;
  std::pmr::vector<Bucket> old(std::max(std::bit_ceil(needed), kBucketsMin), allocator_);
  old.swap(buckets_);
  slots_.reserve(buckets_.size() / 2);
  for (const Bucket& bucket : old) {
    if (bucket.slot != nullptr) buckets_[Probe(bucket.slot->key(), bucket.hash)] = bucket;
  }
}

std::size_t RecordTable::Probe(std::string_view key, std::size_t hash) const {
  const std::size_t mask = buckets_.size() - 1;
  for (std::size_t place = hash & mask;; place = (place + 1) & mask) {
    const Bucket& bucket = buckets_[place];
    if (bucket.slot == nullptr || (bucket.hash == hash && bucket.slot->key() == key)) return place;
  }
}

RecordSlot* RecordTable::Find(std::string_view key) const {
  return slots_.empty() ? nullptr : buckets_[Probe(key, HashOf(key))].slot;
}

std::pair<RecordSlot*, bool> RecordTable::Insert(std::string_view key) {
  Reserve(1);
  return Insert(key, HashOf(key));
}

std::vector<RecordSlot*> RecordTable::InsertAll(std::span<const std::string_view> keys) {
  constexpr std::size_t kPrefetchDistance = 8;
  Reserve(keys.size());
  std::vector<std::size_t> hashes(keys.size());
  std::ranges::transform(keys, hashes.begin(), HashOf);
  std::vector<RecordSlot*> slots(keys.size());
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (i + kPrefetchDistance < keys.size())
      __builtin_prefetch(&buckets_[hashes[i + kPrefetchDistance] & (buckets_.size() - 1)]);
    slots[i] = Insert(keys[i], hashes[i]).first;
  }
  return slots;
}

std::pair<RecordSlot*, bool> RecordTable::Insert(std::string_view key, std::size_t hash) {
  Bucket& bucket = buckets_[Probe(key, hash)];
  if (bucket.slot != nullptr) return {bucket.slot, false};
  char* const row = allocator_.allocate_object<char>(1 + key.size());
  *row = kRecordTable;
  std::ranges::copy(key, row + 1);
  bucket = {hash, allocator_.new_object<RecordSlot>(RecordSlot{.row = {row, 1 + key.size()}})};
  return {slots_.emplace_back(bucket.slot), true};
}

void SortByKey(std::span<RecordSlot*> slots) {
  if (std::ranges::is_sorted(slots, {}, &RecordSlot::row)) return;
  if (slots.size() < knobs.preload_keys_min) {
    std::ranges::sort(slots, {}, &RecordSlot::row);
    return;
  }
  const std::vector<RecordSlot*> unsorted(slots.begin(), slots.end());
  std::vector<std::string_view> rows(slots.size());
  std::ranges::transform(slots, rows.begin(), &RecordSlot::row);
  std::ranges::transform(AscendingOrder(rows), slots.begin(), [&unsorted](std::size_t i) { return unsorted[i]; });
}

}  // namespace metasrv::sm
