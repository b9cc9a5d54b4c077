#pragma once

#include <optional>
#include <string>

#include "meta.pb.h"
#include "sm/record.h"

namespace metasrv::sim {

// Returns whether the state machine has stored `actual` with exactly the bytes that protobuf gives the model's record
// `expected`.
[[nodiscard]] inline bool IsStoredAs(const std::optional<meta::SeqV>& expected, const sm::SharedRecord& actual) {
  return expected.transform(&meta::SeqV::SerializeAsString) == sm::StoredFormOf(actual);
}

}  // namespace metasrv::sim
