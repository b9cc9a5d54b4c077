#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/log_store.h"
#include "io/real/log/log_facts.h"

namespace metasrv::io {

// A batch, and what the log is after it.
struct LogChange {
  LogBatch batch;
  LogExtent after;

  // Older entries at and after this index are gone (K5).
  [[nodiscard]] LogIndex begin() const { return batch.append.empty() ? after.end : batch.append.front().id.index; }
  // Changes the newest entries of a log.
  void ApplyTo(std::deque<Entry>& entries) const;
};

struct RecordHead {
  std::uint32_t bytes = 0;        // of the record, this included
  std::uint64_t needed_from = 0;  // the oldest write that is still needed
};

// What one write of the log holds (docs/internals/storage.md, "The log's files").
struct LogRecord {
  RecordHead head;
  std::vector<LogChange> changes;  // at least one
};

[[nodiscard]] std::string EncodeRecord(std::uint64_t needed_from, const std::vector<LogChange>& changes);

enum class Payloads { kRead, kSkip };
// None when the bytes are no record.
[[nodiscard]] std::optional<LogRecord> DecodeRecord(std::string_view bytes, Payloads payloads);

}  // namespace metasrv::io
