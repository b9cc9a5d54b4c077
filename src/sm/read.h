#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/ids.h"
#include "common/time.h"
#include "log.pb.h"
#include "meta.pb.h"
#include "sm/store.h"

namespace metasrv::sm {

// Reads of one frozen state (kv-semantics.md §10). `now` hides records whose expiry is smaller; the whole request uses
// one.

// The record of `key`, unless absent or expired.
[[nodiscard]] std::optional<meta::SeqV> GetRecord(const Reader& state, std::string_view key, WallMillis now);
// The same as it is stored: a serialized meta::SeqV.
[[nodiscard]] std::optional<std::string> GetStored(const Reader& state, std::string_view key, WallMillis now);

struct StoredRecords {
  std::unique_ptr<char[]> buffer;
  std::size_t bytes = 0;                                // that are used
  std::vector<std::optional<std::string_view>> of_key;  // inside `buffer`
};

// GetStored for each of `keys`. Faster than that if keys lie near each other. None if their records
// exceed `bytes_max`, which is the size of the buffer.
[[nodiscard]] std::optional<StoredRecords> GetManyStored(const Reader& state, std::span<const std::string> keys,
                                                         WallMillis now, std::size_t bytes_max);

// `value` is a serialized meta::SeqV.
struct StoredRecord {
  std::string_view key;
  std::string_view value;
};

// Walks the visible records whose key starts with `prefix`, or those with key <= k < key_end, in key order; holds one
// row at a time.
class PrefixScan {
 public:
  // `state` must outlive the scan.
  PrefixScan(const Reader& state, std::string_view prefix, WallMillis now);
  // Leaves out the keys before `from`. Requires: `from` starts with `prefix`.
  PrefixScan(const Reader& state, std::string_view prefix, WallMillis now, std::string_view from);
  // A `now` of 0 hides nothing, as the initial flush of a watch wants it (kv-semantics.md §4.3).
  PrefixScan(const Reader& state, std::string_view key, std::string_view key_end, WallMillis now);
  ~PrefixScan();
  // The next visible record, or none at the end.
  [[nodiscard]] std::optional<meta::StreamItem> Next();
  // The same as it is stored. Valid until the next call.
  [[nodiscard]] std::optional<StoredRecord> NextStored();

 private:
  std::unique_ptr<Iterator> rows_;
  WallMillis now_;
  bool is_at_last_returned_ = false;
};

// The whole-state scalars, as stored.
[[nodiscard]] std::optional<LogId> ReadLastApplied(const Reader& state);
[[nodiscard]] pb::StoredMembership ReadLastMembership(const Reader& state);
[[nodiscard]] std::uint64_t ReadLastSeq(const Reader& state);
[[nodiscard]] WallMillis ReadLogTime(const Reader& state);
// 0 when there is none.
[[nodiscard]] std::uint64_t ReadOldExpiries(const Reader& state);
// Returns an empty message if the state did not begin with an import.
[[nodiscard]] pb::Import ReadImport(const Reader& state);
[[nodiscard]] std::map<NodeId, meta::Node> ReadNodes(const Reader& state);
[[nodiscard]] std::vector<std::string> ReadFeatures(const Reader& state);

// Why this state is known to be wrong; none: it is not.
[[nodiscard]] std::optional<std::string> ReadQuarantine(const Reader& state);

}  // namespace metasrv::sm
