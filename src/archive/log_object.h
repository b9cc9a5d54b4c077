#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "archive/bucket.h"
#include "consensus/types.h"

namespace metasrv::archive {

inline constexpr std::size_t kLogObjectEntriesMax = 65536;

// A log entry with its log time.
struct TimedEntry {
  Entry entry;
  WallMillis time;  // the log time of the entry's command; 0 if the entry has no command
};

// The decoded content of a log object.
struct LogContent {
  // The term of the entry before the first one. A reader uses it and `previous_time` to check that the object continues
  // the previous object.
  Term previous_term;
  WallMillis previous_time;                 // the newest log time before the first entry; 0 if unknown
  std::vector<TimedEntry> entries;          // contiguous; 1 to kLogObjectEntriesMax
  std::optional<std::uint64_t> state_hash;  // the state hash after the last entry
};

// Returns the bytes of the object. Requires: the indexes and the term in `log` describe `content`.
[[nodiscard]] std::string EncodeLog(const std::optional<Key>& key, const LogObject& log, const LogContent& content);

// Reads the whole object and checks it against its name. Errors: those of ObjectReader.
[[nodiscard]] io::Result<LogContent> ReadLog(const Bucket& bucket, const LogObject& log);

}  // namespace metasrv::archive
