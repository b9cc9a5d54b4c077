#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "backup/file/format/record.h"

namespace metasrv::backup {

// One record of the log of databend-meta (data version V004).
struct UpstreamRecord {
  enum class Type { kVote, kAppend, kCommit, kTruncate, kPurge, kCheckpoint };

  Type type{};
  Entry entry;                  // kAppend
  std::optional<Vote> vote;     // kVote, kCheckpoint
  std::optional<LogId> id;      // kCommit, kTruncate, kPurge; of the last entry: kCheckpoint
  std::optional<LogId> commit;  // kCheckpoint, as all that follows
  std::optional<LogId> purged;
  std::optional<NodeId> node_id;
};

// Reads records, whose length only their content tells. Keeps its buffers; not thread-safe.
class UpstreamRecordParser {
 public:
  UpstreamRecordParser();
  ~UpstreamRecordParser();
  UpstreamRecordParser(const UpstreamRecordParser&) = delete;
  UpstreamRecordParser& operator=(const UpstreamRecordParser&) = delete;

  // kIds: an entry gets its id only, and what it holds is not looked at.
  enum class Depth { kIds, kAll };
  using Parsed = std::optional<std::pair<UpstreamRecord, std::size_t>>;
  // The record at the begin of `bytes`, and its length; none when it goes on behind `bytes`. Errors: what is wrong.
  [[nodiscard]] std::expected<Parsed, std::string> Parse(std::string_view bytes, Depth depth);

 private:
  struct Buffers;
  std::unique_ptr<Buffers> buffers_;
};

// Whether a record of an entry, a vote, a commit or a purge begins inside of `bytes`: what stands there then occurs in
// no record.
[[nodiscard]] bool HoldsRecordBegin(std::string_view bytes);

}  // namespace metasrv::backup
