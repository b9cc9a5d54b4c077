#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "backup/archive/bucket.h"
#include "consensus/types.h"

namespace metasrv::archive {

inline constexpr std::size_t kLogObjectEntriesMax = 65536;

struct TimedEntry {
  Entry entry;
  WallMillis time;  // of its command; 0: it has none
};

// What a log object holds.
struct LogContent {
  // The entry before the first one, as the writer knew it: a reader checks that both mean the same history.
  Term previous_term;
  WallMillis previous_time;                 // the newest time up to that entry; 0: not known
  std::vector<TimedEntry> entries;          // contiguous; 1 to kLogObjectEntriesMax
  std::optional<std::uint64_t> state_hash;  // after the last entry
};

// The bytes of the object. Requires: `log` names `content`.
[[nodiscard]] std::string EncodeLog(const std::optional<Key>& key, const LogObject& log, const LogContent& content);

// Reads the whole object and checks it against its name. Errors: those of ObjectReader.
[[nodiscard]] io::Result<LogContent> ReadLog(const Bucket& bucket, const LogObject& log);

}  // namespace metasrv::archive
