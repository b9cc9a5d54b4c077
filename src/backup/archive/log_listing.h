#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backup/archive/bucket.h"

// The log objects of one history. Every function lists from the index that it is given, and blocks.
namespace metasrv::archive {

using Names = std::set<std::string>;

struct ListedLog {
  LogObject log;
  std::uint64_t bytes = 0;
  std::optional<WallMillis> stored_at;  // when the store got its last entry, if it has a clock
};
using ListedLogs = std::vector<ListedLog>;  // ascending by their last entries

// Visits the objects of `tier` that end at or after `from`, in order, while `visit` returns true.
[[nodiscard]] io::Result<void> VisitLogs(io::ObjectStore& store, const HistoryId& history, Tier tier, LogIndex from,
                                         const std::function<bool(const ListedLog&)>& visit,
                                         const OnObject& on_other = {});

// The objects that end at or after `from`, except those in `lost`, and except recent ones that others have replaced.
// A merge that runs meanwhile causes no hole.
[[nodiscard]] io::Result<ListedLogs> ListLogs(io::ObjectStore& store, const HistoryId& history, LogIndex from,
                                              const Names& lost = {}, const OnObject& on_other = {},
                                              const std::function<void()>& on_log = {});

// The last one's mark.
[[nodiscard]] io::Result<std::optional<Mark>> FindLogEnd(io::ObjectStore& store, const HistoryId& history,
                                                         LogIndex from);

// As far as they are contiguous: each has the entry after the previous one's last, and the first that after `after`.
[[nodiscard]] std::vector<LogObject> ChainAfter(LogIndex after, const ListedLogs& logs);

// How the time of an entry relates to the time at which the store got it.
enum class Dating : std::uint8_t {
  kPlausible,
  kAhead,  // the cluster's clock was ahead
  kLate,   // it was behind, or the upload was delayed
};
inline constexpr std::uint64_t kUploadDelayMillis = 60'000;  // an entry is normally uploaded within this time
[[nodiscard]] Dating DatingOf(WallMillis time, WallMillis stored_at);

}  // namespace metasrv::archive
