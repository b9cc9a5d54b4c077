#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/log_store.h"
#include "stores/log/log_metadata.h"

namespace metasrv::stores {

// A batch, together with the log's extent after that batch.
struct LogChange {
  io::LogBatch batch;
  LogExtent after;

  // Returns the index from which this change replaces all earlier entries (storage.md, K5).
  [[nodiscard]] LogIndex begin() const { return batch.append.empty() ? after.end : batch.append.front().id.index; }
  // Applies this change to `entries`, which holds the newest entries of a log.
  void ApplyTo(std::deque<Entry>& entries) const;
};

struct RecordHead {
  std::uint32_t bytes = 0;        // the size of the record, including this header
  std::uint64_t needed_from = 0;  // the sequence number of the oldest write that is still needed
};

// The content of one write to the log (docs/internals/storage.md, "The log's files").
struct LogRecord {
  RecordHead head;
  std::vector<LogChange> changes;  // at least one
};

[[nodiscard]] std::string EncodeRecord(std::uint64_t needed_from, const std::vector<LogChange>& changes);

enum class Payloads { kRead, kSkip };
// Returns nullopt if `bytes` is not a valid record.
[[nodiscard]] std::optional<LogRecord> DecodeRecord(std::string_view bytes, Payloads payloads);

}  // namespace metasrv::stores
