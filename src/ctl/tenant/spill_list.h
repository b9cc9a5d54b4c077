#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "common/big_endian.h"
#include "ctl/tenant/spill_table.h"

namespace metasrv::ctl {

// The first byte of the keys of a SpillTable: what the tenant filter keeps there.
enum class Shelf : char {
  kRecords = 'r',
  kIndexesOfTables = 'i',
  kDeletedIndexes = 'd',
  kExpiries = 'x',
  kQueue = 'q',
  kUnmarked = 'u',
  kNotes = 'n',
  kProblems = 'p',
  kSegments = 's',
  kTenants = 't',
};

[[nodiscard]] inline std::string RowOf(Shelf shelf, std::string_view key = {}) {
  return std::string(1, static_cast<char>(shelf)).append(key);
}

// Texts in the order of their numbers, on one shelf of a table that outlives the list.
class SpillList {
 public:
  SpillList(SpillTable& table, Shelf shelf) : table_(table), shelf_(shelf) {}

  // Requires: each number comes once.
  void Put(std::uint64_t number, std::string text) {
    table_.Put(Row(number), std::move(text));
    ++size_;
  }
  void Append(std::string text) { Put(size_, std::move(text)); }

  [[nodiscard]] std::uint64_t size() const { return size_; }
  // Empty after a failure of the table.
  [[nodiscard]] std::string At(std::uint64_t number) const { return table_.Get(Row(number)).value_or(""); }
  void ForEach(const std::function<void(std::uint64_t number, std::string_view text)>& visit) const {
    table_.ForEach(RowOf(shelf_),
                   [&visit](std::string_view key, std::string_view text) { visit(BigEndianAt(key, 0), text); });
  }

 private:
  [[nodiscard]] std::string Row(std::uint64_t number) const {
    std::string row = RowOf(shelf_);
    AppendBigEndian(row, number);
    return row;
  }

  SpillTable& table_;
  const Shelf shelf_;
  std::uint64_t size_ = 0;
};

}  // namespace metasrv::ctl
