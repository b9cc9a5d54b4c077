#pragma once

#include <algorithm>
#include <memory>
#include <string_view>
#include <vector>

#include "common/ids.h"
#include "sm/key_set.h"

namespace metasrv::node {

// The committed entries that an early view lacks (Node::ReadEarly). They may also remove expired records, but the view
// hides those already: its time is no earlier than theirs.
struct Lag {
  LogId last;
  std::vector<std::shared_ptr<const sm::KeySet>> writes;

  [[nodiscard]] bool MayWrite(std::string_view key) const {
    return std::ranges::any_of(writes, [key](const auto& keys) { return keys->Contains(key); });
  }
  [[nodiscard]] bool MayWriteUnder(std::string_view prefix) const {
    return std::ranges::any_of(writes, [prefix](const auto& keys) { return keys->ContainsAnyUnder(prefix); });
  }
};

}  // namespace metasrv::node
