#pragma once

#include <cstddef>
#include <cstdint>
#include <memory_resource>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "sm/record.h"

namespace metasrv::sm {

// A record as a batch of entries sees it, and what the store has in its place.
struct RecordSlot {
  std::string_view row;  // the key of the record's row
  SharedRecord record = {};
  std::uint64_t stored_hash = 0;  // of the row in the store
  bool in_store = false;
  bool stored_has_ids = false;
  bool changed = false;

  [[nodiscard]] std::string_view key() const { return row.substr(1); }
};

// A hash table of the records that an Overlay has used. A slot never moves, and stays until the table is destroyed.
class RecordTable {
 public:
  // `arena` holds the slots and their keys, and must outlive the table.
  explicit RecordTable(std::pmr::memory_resource& arena) : allocator_(&arena), slots_(&arena), buckets_(&arena) {}
  ~RecordTable();
  RecordTable(const RecordTable&) = delete;
  RecordTable& operator=(const RecordTable&) = delete;

  // Returns null if `key` has no slot.
  [[nodiscard]] RecordSlot* Find(std::string_view key) const;
  // Returns the slot of `key`, and whether this call has added it.
  std::pair<RecordSlot*, bool> Insert(std::string_view key);
  // Inserts each of `keys`, and returns their slots. It overlaps the cache misses of the lookups.
  std::vector<RecordSlot*> InsertAll(std::span<const std::string_view> keys);

  // Returns all slots, to which Insert appends. The caller may reorder them.
  [[nodiscard]] std::span<RecordSlot*> slots() { return slots_; }

 private:
  struct Bucket {
    std::size_t hash = 0;
    RecordSlot* slot = nullptr;
  };

  void Reserve(std::size_t count);
  // Requires: a bucket is reserved.
  std::pair<RecordSlot*, bool> Insert(std::string_view key, std::size_t hash);
  // Returns the bucket that has `key`, or else the free one where it belongs. Requires: there are buckets.
  [[nodiscard]] std::size_t Probe(std::string_view key, std::size_t hash) const;

  std::pmr::polymorphic_allocator<> allocator_;
  std::pmr::vector<RecordSlot*> slots_;
  std::pmr::vector<Bucket> buckets_;  // linear probing; the size is a power of two, and at least half are free
};

void SortByKey(std::span<RecordSlot*> slots);

}  // namespace metasrv::sm
