#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "log.pb.h"
#include "sm/cascade_keys.h"
#include "sm/layout.h"
#include "sm/record.h"
#include "sm/row_codec.h"
#include "sm/store.h"

namespace metasrv::sm {

// Returns the seq and the expiry time that the key of an expiry index row encodes.
[[nodiscard]] inline RecordHead HeadOfExpireRow(std::string_view row) {
  const auto [time_ms, seq] = TimeAndSeqOfExpireRow(row);
  return {seq, time_ms};
}

// Returns the key of the record row that the value of an expiry index row names. An imported backup may contain index
// rows whose record is absent or has another seq or expiry time, and records without an index row.
[[nodiscard]] inline std::string RecordRowNamedBy(std::string_view expire_value) {
  return RecordRow(ParseRow<pb::ExpireValue>(expire_value).key());
}

// Returns true if the expiry sweep of an entry with the log time `time_ms` removes this record from `state`.
[[nodiscard]] inline bool IsSwept(const Reader& state, std::string_view row, const RecordHead& head,
                                  std::uint64_t time_ms) {
  if (!head.expiry_ms || *head.expiry_ms >= time_ms) return false;
  const auto index = state.Get(ExpireRow(*head.expiry_ms, head.seq));
  return index && RecordRowNamedBy(*index) == row;
}

// Returns the row of the link that binds the record in `target_row` to the owner `id`.
[[nodiscard]] inline std::string LinkRow(std::uint64_t id, std::string_view target_row) {
  return RecordRow(LinkKey(id, KeyOfRecordRow(target_row)));
}

// Calls `on_found(item, value)` for each item whose `row` exists, in the order of the rows.
template <class Item>
void LookUpRows(const Reader& state, std::vector<Item> items, const auto& on_found) {
  if (!std::ranges::is_sorted(items, {}, &Item::row)) std::ranges::sort(items, {}, &Item::row);
  std::vector<std::string_view> rows;
  rows.reserve(items.size());
  for (const Item& item : items) rows.push_back(item.row);
  state.GetMany(rows, [&](std::size_t index, std::string_view value) {
    on_found(items[index], value);
    return true;
  });
}

}  // namespace metasrv::sm
