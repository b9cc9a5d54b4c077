#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sm/store.h"

namespace metasrv::sm {

// The state hash: the sum, modulo 2^64, of RowHash over the rows that clients can see (docs/internals/storage.md, "The
// state hash"). The order of the rows does not matter, and a change of one row moves the sum by a difference, so that
// the state machine carries it along in time proportional to what an entry changes. Not cryptographic.
//
// Covered: every record, every row of the expiry index, and the last sequence number unless it is 0. Not covered: what
// a restored cluster does not share with the one it was taken from (node table, membership, last applied entry, newest
// log time, request ids), features, and the stored hash itself.

// Whether `row` is one that the sum covers.
[[nodiscard]] bool IsHashed(std::string_view row);

[[nodiscard]] std::uint64_t RowHash(std::string_view row, std::string_view value);

// What a last sequence number adds to the sum.
[[nodiscard]] std::uint64_t SeqHash(std::uint64_t last_seq);
// Returns what the puts of `batch` add to the sum.
[[nodiscard]] std::uint64_t SumPuts(const WriteBatch& batch);

// How many rows the tables that grow have.
struct RowCounts {
  std::uint64_t records = 0;           // key-value records
  std::uint64_t expiries = 0;          // rows of the expiry index
  std::uint64_t with_cascade_ids = 0;  // the records that are owners or targets

  [[nodiscard]] std::uint64_t total() const { return records + expiries; }
  friend bool operator==(const RowCounts&, const RowCounts&) = default;
};

// The sum over rows that come in any order and in pieces, and how many they are.
class RowsHash {
 public:
  // `sum`: of the rows that were added before, which are not counted.
  explicit RowsHash(std::uint64_t sum = 0) : sum_(sum) {}
  void Add(std::string_view row, std::string_view value);
  // Faster than an Add for each row.
  void Add(const RowBatch& batch);
  [[nodiscard]] std::uint64_t value() const { return sum_; }
  [[nodiscard]] const RowCounts& counts() const { return counts_; }

 private:
  void Count(std::string_view row, std::string_view value);

  std::uint64_t sum_;
  RowCounts counts_;
};

// Hash and counts of the rows, from the rows: reads all of them.
[[nodiscard]] RowsHash SumRows(const Reader& state);
[[nodiscard]] inline std::uint64_t ComputeStateHash(const Reader& state) { return SumRows(state).value(); }

// The hash that the state machine stored with the rows; none in a state that was written row by row (an import) and
// has applied nothing since.
[[nodiscard]] std::optional<std::uint64_t> ReadStateHash(const Reader& state);

// The counts that were stored with the rows; none when somebody has changed rows since who did not know of them.
[[nodiscard]] std::optional<RowCounts> ReadRowCounts(const Reader& state);
// The value of their row. `state_hash`: which state they are of. While a record has a cascade id, the value begins with
// a word. A release without cascades expects a number there, and so stops instead of dropping the ids.
[[nodiscard]] std::string RowCountsText(const RowCounts& counts, std::uint64_t state_hash);

}  // namespace metasrv::sm
