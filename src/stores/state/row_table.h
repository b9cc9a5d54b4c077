#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/prng.h"

namespace metasrv::stores {

// The state store's memtable: an ordered, multi-version map of the recently written rows. One thread writes, and any
// thread may read concurrently without a lock. Each change carries a version, which is the number of its batch, and a
// reader passes the newest version that it wants to see. A version that no Hold keeps is overwritten in place. Held
// versions and the rows themselves are freed only with the table.
class RowTable {
 public:
  using Version = std::uint64_t;

  // The new value of a row; nullopt is a tombstone.
  using Value = std::optional<std::string_view>;

  // The usual memory of a row beside its key and its value.
  static constexpr std::size_t kRowOverheadBytes = 80;

  // `bytes` is the expected size of the table's contents.
  explicit RowTable(std::size_t bytes);
  ~RowTable();
  RowTable(const RowTable&) = delete;
  RowTable& operator=(const RowTable&) = delete;

  // Requires: no earlier change has a later version; called by the writer.
  void Put(std::string_view key, std::optional<std::string> value, Version version);

  // Gives `version` to the changes of version 0, which were made before their version was known.
  // Requires: the table has no other change, and no reader.
  void AssignVersion(Version version) { first_version_ = last_ = version; }

  // Returns the row as of `version`, or nullopt if the table has no change of it up to that version. `version` must be
  // the newest or a held one. The bytes stay valid as long as the Hold or, without one, until the next Put.
  [[nodiscard]] std::optional<Value> Find(std::string_view key, Version version) const;

  // Returns the memory that the rows use, excluding the hash buckets.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

  class Cursor;

  // Keeps the table's newest version from being overwritten, so that other threads can read it while writes continue.
  class Hold {
   public:
    // Requires: called by the writer.
    explicit Hold(std::shared_ptr<const RowTable> table) : table_(std::move(table)) {
      table_->held_ = table_->last_;
      ++table_->holds_;
    }
    ~Hold() { table_->holds_.fetch_sub(1, std::memory_order_release); }
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;
    [[nodiscard]] const RowTable* table() const { return table_.get(); }

   private:
    const std::shared_ptr<const RowTable> table_;
  };

 private:
  struct Change;
  struct Row;
  using Link = std::atomic<Row*>;

  // A bucket of the hash index. Each of its rows sets one bit of `filter`, so that most lookups of an absent key touch
  // no row.
  struct Bucket {
    Link first;
    std::atomic<std::uint64_t> filter;
  };

  static constexpr std::size_t kHeightMax = 12;  // the number of levels of the skip list

  [[nodiscard]] static std::size_t Hash(std::string_view key);
  [[nodiscard]] Bucket& BucketOf(std::size_t hash) const { return buckets_[hash & (bucket_count_ - 1)]; }
  [[nodiscard]] Row* FindRow(std::string_view key, std::size_t hash) const;
  // Returns the first row that is not smaller than `key`, or null. If `before` is not null, it receives the link at
  // which `key` would be inserted on each level of the skip list.
  [[nodiscard]] Row* LowerBound(std::string_view key, std::array<Link*, kHeightMax>* before) const;
  // Returns whether `key` sorts between the last added row and that row's successor.
  [[nodiscard]] bool FollowsLastAdded(std::string_view key) const;
  // Requires: `before_` holds the links at which `key` must be inserted.
  void AddRow(std::string_view key, std::size_t hash, std::optional<std::string> value, Version version);
  [[nodiscard]] Change* NewChange(std::optional<std::string> value, Version version);
  // Stores `value` in `change`, and returns false if it does not fit. A large old value is freed, and also yields
  // false. Requires: no reader can see `change`.
  [[nodiscard]] bool Overwrite(Change& change, const std::optional<std::string>& value, Version version);
  [[nodiscard]] void* Allocate(std::size_t bytes);

  mutable std::atomic<std::size_t> holds_ = 0;
  mutable Version held_ = 0;   // the newest version that was ever held
  Version last_ = 0;           // the newest version of any change
  Version first_version_ = 0;  // the version that AssignVersion gave to the changes of version 0
  const std::size_t block_bytes_;
  const std::size_t bucket_count_;                // a power of two
  mutable std::array<Link, kHeightMax> first_{};  // the head of the skip list on each level
  // Batches are sorted and new keys come in runs, so the next row often follows this one and needs no search.
  const Row* last_added_ = nullptr;
  std::array<Link*, kHeightMax> before_{};  // on each level, the link for an insertion after `last_added_`
  Prng heights_;                            // draws the skip list height of each new row
  std::size_t bytes_ = 0;
  std::vector<std::unique_ptr<std::byte[]>> blocks_;
  std::byte* free_ = nullptr;  // the unused part of the newest block
  std::size_t free_bytes_ = 0;
  Bucket* const buckets_;                            // allocated in the first block
  std::vector<std::unique_ptr<std::string>> large_;  // large values, which are moved in instead of copied
};

// Walks the rows in ascending order, whatever their version. Any thread may have one.
class RowTable::Cursor {
 public:
  // Starts at the first row that is not smaller than `lower`. `table` outlives the cursor.
  Cursor(const RowTable& table, std::string_view lower)
      : row_(table.LowerBound(lower, nullptr)), first_version_(table.first_version_) {}
  [[nodiscard]] bool Valid() const { return row_ != nullptr; }
  void Next();                                 // Requires: Valid()
  [[nodiscard]] std::string_view key() const;  // Requires: Valid()
  // Returns the row's last change with a version in (after, upto], or nullopt if there is none. Requires: Valid(), and
  // `upto` is the newest version or held.
  [[nodiscard]] std::optional<Value> Find(Version after, Version upto) const;
  // Returns the version of the change that Find returns.
  [[nodiscard]] std::optional<Version> LastVersion(Version after, Version upto) const;

 private:
  const Row* row_;
  Version first_version_;
};

}  // namespace metasrv::stores
