#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "archive/bucket.h"

// Lists the log objects of one history. Every listing starts at a given index, and blocks.
namespace metasrv::archive {

using Names = std::set<std::string>;

struct ListedLog {
  LogObject log;
  std::uint64_t bytes = 0;
  // When the store received the last entry; nullopt if the store reports no times.
  std::optional<WallMillis> stored_at;
};
using ListedLogs = std::vector<ListedLog>;  // sorted by the index of the last entry

// Visits the objects of `tier` that end at or after `from`, in order, while `visit` returns true.
[[nodiscard]] io::Result<void> VisitLogs(io::ObjectStore& store, const HistoryId& history, Tier tier, LogIndex from,
                                         const std::function<bool(const ListedLog&)>& visit,
                                         const OnObject& on_other = {});

// Lists the objects that end at or after `from`, except those in `lost` and the recent objects that a merge has
// replaced. A concurrent merge causes no gap in the result.
[[nodiscard]] io::Result<ListedLogs> ListLogs(io::ObjectStore& store, const HistoryId& history, LogIndex from,
                                              const Names& lost = {}, const OnObject& on_other = {},
                                              const std::function<void()>& on_log = {});

// Returns the end of the newest log object, or nullopt if no object ends at or after `from`.
[[nodiscard]] io::Result<std::optional<Mark>> FindLogEnd(io::ObjectStore& store, const HistoryId& history,
                                                         LogIndex from);

// Returns the contiguous chain of `logs` that begins with the entry after `after`. Each object contains the entry that
// follows the previous object.
[[nodiscard]] std::vector<LogObject> ChainAfter(LogIndex after, const ListedLogs& logs);

// How the log time of an entry compares with the time at which the store received the entry.
enum class EntryTiming : std::uint8_t {
  kPlausible,
  kAhead,  // the cluster's clock was ahead
  kLate,   // the cluster's clock was behind, or the upload was delayed
};
inline constexpr std::uint64_t kUploadDelayMillis = 60'000;  // an entry is normally uploaded within this time
[[nodiscard]] EntryTiming TimingOf(WallMillis time, WallMillis stored_at);

}  // namespace metasrv::archive
