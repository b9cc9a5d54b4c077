#pragma once

#include <cstdint>
#include <optional>

#include "io/log_store.h"

namespace metasrv::stores {

// The index range [first, end) of a log's entries. `anchored` is set once entries were purged: the next entry must then
// have the index `first` even if the log is empty.
struct LogExtent {
  LogIndex first;
  LogIndex end;
  bool anchored = false;

  [[nodiscard]] std::uint64_t Count() const { return end.value() - first.value(); }
  friend bool operator==(const LogExtent&, const LogExtent&) = default;
};

// The contents of a log without its entries: their range, the hard state, the node's identity and so on.
struct LogMetadata {
  LogExtent extent;
  io::LogContents rest;  // everything but the range; its `entries` member stays empty

  // Updates the metadata for `batch`. Returns false, and changes nothing, if the batch's entries do not continue the
  // log. The purge point never moves back, except by a reset (storage.md, K9 and K11).
  [[nodiscard]] bool Apply(const io::LogBatch& batch);
};

// Returns the batch that writes everything in `contents` except the entries.
[[nodiscard]] io::LogBatch BatchOf(const io::LogContents& contents);

}  // namespace metasrv::stores
