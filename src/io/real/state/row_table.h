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

namespace metasrv::io {

// Rows of the state that were written lately, in memory and in order. One thread writes; any thread reads at the same
// time without waiting. Every change has a version, the number of the batch it belongs to: who reads names the last
// version that counts. Versions that nobody can ask for any more make room at once; the others, and all rows, when the
// table goes.
class RowTable {
 public:
  using Version = std::uint64_t;

  // What a row was changed to; no bytes: it was deleted.
  using Value = std::optional<std::string_view>;

  // `bytes`: about how much it will hold.
  explicit RowTable(std::size_t bytes);
  ~RowTable();
  RowTable(const RowTable&) = delete;
  RowTable& operator=(const RowTable&) = delete;

  // Requires: no earlier change has a later version; called by the writer.
  void Put(std::string_view key, std::optional<std::string> value, Version version);

  // Gives `version` to the changes of version 0, which were made before their version was known.
  // Requires: the table has no other change, and no reader.
  void Number(Version version) { first_version_ = last_ = version; }

  // The row as of `version`, which is the newest or held; none when it was not changed by then. The bytes live as long
  // as the Hold, or, without one, until the next Put.
  [[nodiscard]] std::optional<Value> Find(std::string_view key, Version version) const;

  // What it takes in memory, but for the table of places.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

  class Cursor;

  // Keeps the newest version that there is when it is made, so that other threads can read it, and later ones too.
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

  // Each row of a bucket sets one bit of its filter, so that most lookups of an absent key touch no row.
  struct Bucket {
    Link first;
    std::atomic<std::uint64_t> filter;
  };

  static constexpr std::size_t kHeightMax = 12;

  [[nodiscard]] static std::size_t Hash(std::string_view key);
  [[nodiscard]] Bucket& BucketOf(std::size_t hash) const { return buckets_[hash & (bucket_count_ - 1)]; }
  [[nodiscard]] Row* FindRow(std::string_view key, std::size_t hash) const;
  // The first row that is not smaller than `key`, or null. `before`: the links that lead behind smaller rows, per
  // height; may be null.
  [[nodiscard]] Row* LowerBound(std::string_view key, std::array<Link*, kHeightMax>* before) const;
  // Whether `key` lies right behind the row that was added last, before every other.
  [[nodiscard]] bool FollowsLastAdded(std::string_view key) const;
  // Requires: `before_` leads to the place of `key`.
  void AddRow(std::string_view key, std::size_t hash, std::optional<std::string> value, Version version);
  [[nodiscard]] Change* NewChange(std::optional<std::string> value, Version version);
  // Whether `change`, which nobody else reads, could take the value; if not, it has given its memory back.
  [[nodiscard]] bool Overwrite(Change& change, const std::optional<std::string>& value, Version version);
  [[nodiscard]] void* Allocate(std::size_t bytes);

  mutable std::atomic<std::size_t> holds_ = 0;
  mutable Version held_ = 0;   // the newest version that was ever held
  Version last_ = 0;           // of all changes
  Version first_version_ = 0;  // see Number
  const std::size_t block_bytes_;
  const std::size_t bucket_count_;  // a power of two
  mutable std::array<Link, kHeightMax> first_{};
  // Batches are sorted, and new keys come in runs: the next row then needs no search.
  const Row* last_added_ = nullptr;
  std::array<Link*, kHeightMax> before_{};  // the links that lead behind it, per height
  Prng heights_;
  std::size_t bytes_ = 0;
  std::vector<std::unique_ptr<std::byte[]>> blocks_;
  std::byte* free_ = nullptr;
  std::size_t free_bytes_ = 0;
  Bucket* const buckets_;                            // in the first block
  std::vector<std::unique_ptr<std::string>> large_;  // values that kept their memory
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
  // The row's last change with a version in (after, upto]; none when there is no such change. Requires: Valid(), and
  // `upto` is the newest version or held.
  [[nodiscard]] std::optional<Value> Find(Version after, Version upto) const;
  // The version of that change.
  [[nodiscard]] std::optional<Version> LastVersion(Version after, Version upto) const;

 private:
  const Row* row_;
  Version first_version_;
};

}  // namespace metasrv::io
