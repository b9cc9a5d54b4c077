#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "common/big_endian.h"
#include "ctl/offline/tenant/spill_table.h"

namespace metasrv::ctl {

// The tenant filter keeps several collections in one SpillTable. The first byte of each key identifies the collection.
enum class SpillKeySpace : char {
  kRecords = 'r',
  kParts = 'i',
  kFollowed = 'f',
  kExpiries = 'x',
  kOwners = 'o',
  kBindings = 'b',
  kQueue = 'q',
  kUnmarked = 'u',
  kNotes = 'n',
  kProblems = 'p',
  kSegments = 's',
  kTenants = 't',
};

[[nodiscard]] inline std::string RowOf(SpillKeySpace key_space, std::string_view key = {}) {
  return std::string(1, static_cast<char>(key_space)).append(key);
}

// A list of texts, ordered by their numbers, in one key space of a SpillTable. The table must outlive the list.
class SpillList {
 public:
  SpillList(SpillTable& table, SpillKeySpace key_space) : table_(table), key_space_(key_space) {}

  // Requires: `number` is not in the list yet.
  void Put(std::uint64_t number, std::string text) {
    table_.Put(Row(number), std::move(text));
    ++size_;
  }
  void Append(std::string text) { Put(size_, std::move(text)); }

  [[nodiscard]] std::uint64_t size() const { return size_; }
  // Returns "" if the table has failed.
  [[nodiscard]] std::string At(std::uint64_t number) const { return table_.Get(Row(number)).value_or(""); }
  void ForEach(const std::function<void(std::uint64_t number, std::string_view text)>& visit) const {
    table_.ForEach(RowOf(key_space_),
                   [&visit](std::string_view key, std::string_view text) { visit(BigEndianAt(key, 0), text); });
  }

 private:
  [[nodiscard]] std::string Row(std::uint64_t number) const {
    std::string row = RowOf(key_space_);
    AppendBigEndian(row, number);
    return row;
  }

  SpillTable& table_;
  const SpillKeySpace key_space_;
  std::uint64_t size_ = 0;
};

}  // namespace metasrv::ctl
