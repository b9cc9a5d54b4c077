#pragma once

#include <cstdint>

#include "common/prng.h"
#include "sm/store.h"

namespace metasrv::testing {

// Hashes every row in order, so that tests can compare whole states. Unlike the state hash, this hash includes the
// bookkeeping rows.
inline std::uint64_t HashOfRows(const sm::Reader& state) {
  std::uint64_t hash = 0;
  for (auto rows = state.Scan("", ""); rows->Valid(); rows->Next()) {
    hash = Hash64(rows->value(), Hash64(rows->key(), hash));
  }
  return hash;
}

}  // namespace metasrv::testing
