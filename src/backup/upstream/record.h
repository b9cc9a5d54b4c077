#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "backup/format/record.h"
#include "io/error.h"

namespace metasrv::backup {

// One record of upstream's log (data version V004).
struct UpstreamRecord {
  enum class Type { kVote, kAppend, kCommit, kTruncate, kPurge, kCheckpoint };

  Type type{};
  Entry entry;                  // set for kAppend
  std::optional<Vote> vote;     // set for kVote and kCheckpoint
  std::optional<LogId> id;      // the argument of kCommit, kTruncate and kPurge; the last entry for kCheckpoint
  std::optional<LogId> commit;  // this field and the following ones are set only for kCheckpoint
  std::optional<LogId> purged;
  std::optional<NodeId> node_id;
};

// Parses log records, which have no length prefix. The parser reuses its buffers, and is not thread-safe.
class UpstreamRecordParser {
 public:
  UpstreamRecordParser();
  ~UpstreamRecordParser();
  UpstreamRecordParser(const UpstreamRecordParser&) = delete;
  UpstreamRecordParser& operator=(const UpstreamRecordParser&) = delete;

  // With kIds, the parser reads only the id of an entry, and skips its payload.
  enum class Depth { kIds, kAll };
  using Parsed = std::optional<std::pair<UpstreamRecord, std::size_t>>;
  // Returns the record at the start of `bytes` and its length, or nullopt if the record extends past `bytes`. Errors,
  // with what the record has or is: kCorrupt; kIncompatible for an intact record that this program does not understand.
  [[nodiscard]] io::Result<Parsed> Parse(std::string_view bytes, Depth depth);

 private:
  struct Buffers;
  std::unique_ptr<Buffers> buffers_;
};

// Returns true if an entry, vote, commit or purge record starts inside `bytes`. The byte pattern of such a start occurs
// inside no record, so `bytes` is then more than one torn record.
[[nodiscard]] bool ContainsRecordStart(std::string_view bytes);

}  // namespace metasrv::backup
