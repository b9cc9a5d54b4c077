#pragma once

#include <optional>
#include <string>

#include "meta.pb.h"
#include "sm/record.h"

namespace metasrv::sim {

// Whether the state machine has encoded a record exactly as protobuf encodes that of the model.
[[nodiscard]] inline bool IsStoredAs(const std::optional<meta::SeqV>& expected, const sm::SharedRecord& actual) {
  return expected.transform(&meta::SeqV::SerializeAsString) == sm::StoredFormOf(actual);
}

}  // namespace metasrv::sim
