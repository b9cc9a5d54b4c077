#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <memory_resource>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "meta.pb.h"
#include "sm/applied.h"
#include "sm/record_table.h"
#include "sm/state_hash.h"
#include "sm/store.h"
#include "sm/work_meter.h"

namespace metasrv::sm {

class BulkEntry;

// One row of the expiry index.
struct ExpireEntry {
  std::uint64_t time_ms = 0;
  std::uint64_t seq = 0;
  std::string key;
  std::optional<std::uint64_t> stored_hash;  // nullopt for a row that the batch has added
};

// The state in the middle of a batch of entries: a store plus the changes made so far. Reads see both; the store itself
// is not touched. Records are cached, so that each is read and written at most once however often the batch uses it.
// Above a BulkEntry it keeps only the records that the command writes, and leaves mass deletions to that.
class Overlay {
 public:
  // `store` must not change meanwhile. No row of its expiry index is smaller than `expire_floor_ms`. `meter` is charged
  // for the work beyond reading `store`. `bulk` may be null; otherwise `store` is its survivors. All outlive this.
  Overlay(const Reader& store, WorkMeter& meter, std::uint64_t last_seq, std::uint64_t expire_floor_ms,
          BulkEntry* bulk);

  // Looks up many `keys` together and in order, which is faster than one by one. They may repeat.
  void Preload(std::span<const std::string_view> keys);

  // The reference is valid until another key is used.
  [[nodiscard]] const SharedRecord& FindRecord(std::string_view key);

  // Sets the record of `key`, or removes it, keeps the expiry index in step, and notes the change. Returns the record
  // that was there.
  SharedRecord ReplaceRecord(std::string_view key, SharedRecord record);

  // Whether ReplaceRecord was called for `key`, and the first such key from `lower` on.
  [[nodiscard]] bool IsChanged(std::string_view key) const;
  [[nodiscard]] std::optional<std::string_view> FirstChangedKey(std::string_view lower) const;

  // Visits the keys that start with `prefix`, from `first` on. `stored` is the row's value, or null for a record that
  // this batch has written. False ends the walk.
  using KeyVisitor = std::function<bool(std::string_view key, const std::string_view* stored)>;
  void VisitKeys(std::string_view prefix, std::string_view first, const KeyVisitor& visit);

  // The first keys that start with `prefix`; their records are cached afterwards. Requires: no BulkEntry.
  [[nodiscard]] std::vector<std::string> LoadKeys(std::string_view prefix, std::uint64_t max);

  // The number of keys that start with `prefix`, but at most `max`.
  [[nodiscard]] std::uint64_t CountKeys(std::string_view prefix, std::uint64_t max);

  // Removes the rows of the expiry index whose time is smaller than `before_ms`, and returns them in order.
  [[nodiscard]] std::vector<ExpireEntry> TakeExpiring(std::uint64_t before_ms);

  // Takes the next sequence number (kv-semantics.md §5.3).
  std::uint64_t NextSeq() { return ++last_seq_; }
  void RaiseSeq(std::uint64_t floor) { last_seq_ = std::max(last_seq_, floor); }
  [[nodiscard]] std::uint64_t last_seq() const { return last_seq_; }

  // Rows of the small tables: nodes and features.
  [[nodiscard]] std::optional<std::string> GetRow(std::string_view row) const;
  void PutRow(std::string row, std::string value) { rows_.insert_or_assign(std::move(row), std::move(value)); }
  void DeleteRow(std::string row) { rows_.insert_or_assign(std::move(row), std::nullopt); }

  // A lower bound of the expiry index with all changes, for the next overlay of the same store.
  [[nodiscard]] std::uint64_t expire_floor_ms() const { return expire_floor_ms_; }
  void RaiseExpireFloor(std::uint64_t floor_ms) { expire_floor_ms_ = std::max(expire_floor_ms_, floor_ms); }

  [[nodiscard]] WorkMeter& meter() const { return meter_; }
  [[nodiscard]] BulkEntry* bulk() const { return bulk_; }

  // The changes of records since the last call, in order. Those of a bulk entry are in its ChangeLog instead.
  [[nodiscard]] std::vector<Change> TakeRecordChanges() { return std::exchange(changes_, {}); }

  // Every change so far as rows; moves `state_hash` and `counts` (state_hash.h) by what they change of records and
  // expiry index. The overlay must not be used afterwards.
  [[nodiscard]] WriteBatch TakeChanges(std::uint64_t& state_hash, RowCounts& counts);

 private:
  using TimeAndSeq = std::pair<std::uint64_t, std::uint64_t>;
  using ChangedSlots = std::pmr::map<std::string_view, const RecordSlot*>;

  // A bulk entry keeps one record that it has only read, and only until the next change, because a mass deletion may
  // remove it.
  struct LastRead {
    std::string row;
    RecordSlot slot;
    std::uint64_t changes_before = 0;
  };

  RecordSlot& Load(std::string_view key);
  RecordSlot& LoadInBulk(std::string_view key);
  RecordSlot& LoadToChange(std::string_view key);
  // Returns the changed records in the order of their keys. Most batches never ask, and so never sort them this way.
  [[nodiscard]] const ChangedSlots& ChangedInOrder() const;
  void NoteChange(Change change, bool before_is_stored);
  // Returns the rows of the expiry index at `places`, and subtracts the stored ones from `state_hash` and `count`.
  [[nodiscard]] std::vector<std::string> DiscountExpireRows(auto&& places, std::uint64_t& state_hash,
                                                            std::uint64_t& count);
  void TakeExpiryChanges(WriteBatch& batch, std::uint64_t& state_hash, std::uint64_t& count);
  // The smallest row of the expiry index if its time is smaller than `before_ms`.
  [[nodiscard]] std::optional<ExpireEntry> FirstExpiring(std::uint64_t before_ms);
  void DropExpireRow(std::uint64_t time_ms, std::uint64_t seq, std::optional<std::uint64_t> stored_hash = {});
  void AddExpireRow(std::uint64_t time_ms, std::uint64_t seq, std::string_view key);
  // Steps over stored index rows that the batch has replaced or removed.
  void SkipChangedExpireRows();
  void ScanExpiriesBefore(std::uint64_t before_ms);

  const Reader& store_;
  WorkMeter& meter_;
  BulkEntry* const bulk_;
  std::uint64_t last_seq_;
  std::uint64_t expire_floor_ms_;
  // A batch of a few small entries fits into the first block, and allocates no other.
  alignas(std::max_align_t) std::array<std::byte, 2048> first_block_;
  std::pmr::monotonic_buffer_resource arena_{first_block_.data(), first_block_.size(), std::pmr::new_delete_resource()};
  RecordTable records_{arena_};
  RecordSlot* last_used_ = nullptr;  // in `records_`
  // A command mostly uses its keys in the order in which it has preloaded them, which saves their lookups.
  std::vector<RecordSlot*> preloaded_;
  std::size_t next_preloaded_ = 0;
  std::optional<LastRead> last_read_;
  mutable ChangedSlots changed_{&arena_};
  mutable std::vector<const RecordSlot*> newly_changed_;  // those that `changed_` lacks
  std::vector<Change> changes_;
  std::unique_ptr<Iterator> stored_expiries_;  // opened by the first sweep that may find something ...
  std::uint64_t scanned_before_ms_ = 0;        // ... with this upper bound
  std::pmr::map<TimeAndSeq, std::string_view> added_expiries_{&arena_};  // points to the keys in `records_`
  // The hash of the stored row is known if a sweep has read it.
  std::pmr::map<TimeAndSeq, std::optional<std::uint64_t>> removed_expiries_{&arena_};
  std::map<std::string, std::optional<std::string>, std::less<>> rows_;
};

}  // namespace metasrv::sm
