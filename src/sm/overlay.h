#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "meta.pb.h"
#include "sm/applied.h"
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

  // Looks up many `keys` together and in order, which is faster than one by one. They may repeat, and are
  // found fastest if they are used in the given order.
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
  // this batch has read or written. False ends the walk.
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
  struct CachedRecord {
    SharedRecord record;
    bool in_store = false;
    bool changed = false;
    bool stored_has_ids = false;
    std::uint64_t stored_hash = 0;  // of the row in the store
  };
  using Records = std::map<std::string, CachedRecord, std::less<>>;
  using TimeAndSeq = std::pair<std::uint64_t, std::uint64_t>;

  [[nodiscard]] static CachedRecord Stored(std::string_view row, std::string_view value);
  Records::iterator Load(std::string_view key);
  void EvictUnchanged();
  void NoteChange(Change change, bool before_is_stored);
  // Returns the rows of the expiry index at `places`, and subtracts the stored ones from `state_hash` and `count`.
  [[nodiscard]] std::vector<std::string> DiscountExpireRows(auto&& places, std::uint64_t& state_hash,
                                                            std::uint64_t& count);
  void TakeExpiryChanges(WriteBatch& batch, std::uint64_t& state_hash, std::uint64_t& count);
  // The smallest row of the expiry index if its time is smaller than `before_ms`.
  [[nodiscard]] std::optional<ExpireEntry> FirstExpiring(std::uint64_t before_ms);
  void DropExpireRow(std::uint64_t time_ms, std::uint64_t seq);
  void AddExpireRow(std::uint64_t time_ms, std::uint64_t seq, std::string_view key);
  // Steps over stored index rows that the batch has replaced or removed.
  void SkipChangedExpireRows();
  void ScanExpiriesBefore(std::uint64_t before_ms);

  const Reader& store_;
  WorkMeter& meter_;
  BulkEntry* const bulk_;
  std::uint64_t last_seq_;
  std::uint64_t expire_floor_ms_;
  Records records_;
  std::optional<Records::iterator> last_loaded_;  // in a bulk entry: the one cached record that may be unchanged
  std::uint64_t loaded_after_ = 0;                // the number of changes before it was loaded
  Records::iterator last_used_ = records_.end();
  std::vector<Records::iterator> preloaded_;  // in the order in which they were named
  std::size_t next_preloaded_ = 0;
  std::vector<Change> changes_;
  std::unique_ptr<Iterator> stored_expiries_;              // opened by the first sweep that may find something ...
  std::uint64_t scanned_before_ms_ = 0;                    // ... with this upper bound
  std::map<TimeAndSeq, std::string_view> added_expiries_;  // the keys of changed records, which stay in `records_`
  std::set<TimeAndSeq> removed_expiries_;
  std::map<std::string, std::optional<std::string>, std::less<>> rows_;
};

}  // namespace metasrv::sm
