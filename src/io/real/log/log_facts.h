#pragma once

#include <cstdint>
#include <optional>

#include "io/log_store.h"

namespace metasrv::io {

// The entries that the log holds: [first, end). `anchored` when something was purged, so that `first` is binding for
// the next entry even if there is none.
struct LogExtent {
  LogIndex first;
  LogIndex end;
  bool anchored = false;

  [[nodiscard]] std::uint64_t Count() const { return end.value() - first.value(); }
  friend bool operator==(const LogExtent&, const LogExtent&) = default;
};

// What a log holds, but for the entries themselves.
struct LogFacts {
  LogExtent extent;
  LogContents rest;  // its `entries` stay empty

  // Follows `batch`. False, and nothing has changed, when its entries do not continue the log. What was purged never
  // goes back (K9, K11), except by a reset.
  [[nodiscard]] bool Apply(const LogBatch& batch);
};

// The batch that writes everything in `contents` but the entries.
[[nodiscard]] LogBatch BatchOf(const LogContents& contents);

}  // namespace metasrv::io
