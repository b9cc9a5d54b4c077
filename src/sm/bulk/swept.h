#pragma once

#include <cstdint>
#include <string_view>

#include "log.pb.h"
#include "sm/layout.h"
#include "sm/record.h"
#include "sm/row_codec.h"
#include "sm/store.h"

namespace metasrv::sm {

// The head of the record that a row of the expiry index stands for.
[[nodiscard]] inline RecordHead HeadOfExpireRow(std::string_view row) {
  const auto [time_ms, seq] = TimeAndSeqOfExpireRow(row);
  return {seq, time_ms};
}

// The row of the record that a row of the expiry index names in its value. An imported backup may hold index rows whose
// record is absent or has another head, and records without an index row.
[[nodiscard]] inline std::string RecordRowNamedBy(std::string_view expire_value) {
  return RecordRow(ParseRow<pb::ExpireValue>(expire_value).key());
}

// Whether the sweep of an entry with the time `time_ms` removes this record of `state`.
[[nodiscard]] inline bool IsSwept(const Reader& state, std::string_view row, const RecordHead& head,
                                  std::uint64_t time_ms) {
  if (!head.expiry_ms || *head.expiry_ms >= time_ms) return false;
  const auto index = state.Get(ExpireRow(*head.expiry_ms, head.seq));
  return index && RecordRowNamedBy(*index) == row;
}

}  // namespace metasrv::sm
