#pragma once

#include <algorithm>
#include <memory>
#include <string_view>
#include <vector>

#include "common/ids.h"
#include "sm/key_set.h"

namespace metasrv::node {

// Describes the committed entries that are missing from the view of an early read (Node::ReadEarly). The view is
// current for all keys that they do not write. They may also remove expired records, but the view already hides those,
// because its log time is not earlier than theirs.
struct Lag {
  LogId last;                                             // the last of the missing entries
  std::vector<std::shared_ptr<const sm::KeySet>> writes;  // the keys that the missing entries may write

  [[nodiscard]] bool MayWrite(std::string_view key) const {
    return std::ranges::any_of(writes, [key](const auto& keys) { return keys->Contains(key); });
  }
  [[nodiscard]] bool MayWriteUnder(std::string_view prefix) const {
    return std::ranges::any_of(writes, [prefix](const auto& keys) { return keys->ContainsAnyUnder(prefix); });
  }
};

}  // namespace metasrv::node
