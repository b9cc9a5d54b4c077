#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "restore/knobs.h"
#include "sm/store.h"

namespace metasrv::restore {

// The record rows that the entries of one chunk name, read before the entries are applied. The rows are sorted by key,
// because a store reads and writes ascending keys about twice as fast as random ones.
class PrefetchedRows {
 public:
  struct Row {
    std::string key;
    std::optional<std::string> value = {};
    bool is_read = false;  // if false, `value` is unknown
    bool is_dirty = false;
  };

  PrefetchedRows() = default;
  // Creates an unread row for each distinct key in `keys`.
  explicit PrefetchedRows(std::vector<std::string_view> keys);

  // Returns the position of `row` in rows(), or nullopt if the row is not in the set or is unread.
  [[nodiscard]] std::optional<std::size_t> Find(std::string_view row) const;
  // Loads the rows of `keys` into the CPU cache in one pass. Without this, cache misses take a quarter of a replay's
  // time.
  void Warm(std::span<const std::string_view> keys) const;

  // The caller must not change the keys of the rows.
  [[nodiscard]] std::span<Row> rows() { return rows_; }
  [[nodiscard]] std::span<const Row> rows() const { return rows_; }

 private:
  [[nodiscard]] std::size_t FirstSlot(std::string_view key) const;
  [[nodiscard]] std::size_t NextSlot(std::size_t slot) const { return (slot + 1) & (slots_.size() - 1); }

  std::vector<Row> rows_;
  // A hash table with linear probing; a slot holds a position plus 1, or 0 if free.
  std::vector<std::uint32_t> slots_;
};

// Reads the values of a PrefetchedRows from the store. Any number of threads may share the work.
class RowPrefetch {
 public:
  explicit RowPrefetch(std::vector<std::string_view> keys) : rows_(std::move(keys)) {}

  // Reads rows until all are claimed, or knobs.prefetched_bytes_max is reached. Requires: all threads pass the same
  // `state`.
  void Read(const sm::Reader& state);
  // Requires: every Read has returned.
  [[nodiscard]] PrefetchedRows Take() { return std::move(rows_); }

 private:
  PrefetchedRows rows_;
  std::atomic<std::size_t> claimed_ = 0;
  std::atomic<std::size_t> bytes_ = 0;
};

}  // namespace metasrv::restore
