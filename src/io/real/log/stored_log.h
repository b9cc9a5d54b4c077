#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "io/real/log/log_sectors.h"

namespace metasrv::io {

// A record with entries: those from `first` up to the first one of the next place.
struct LogPlace {
  LogIndex first;
  SharedSegment segment{};
  std::uint64_t sector = 0;
  std::uint64_t write = 0;
  std::optional<LeaderId> lost{};  // only in a salvage: there is no record, and blank entries of this leader stand in
};

// What is durable of a log, and where it lies. A start and a running log both follow each write with Apply.
struct StoredLog {
  LogFacts facts;
  std::deque<LogPlace> places;
  std::deque<SharedSegment> segments;  // files that are needed, the oldest first
  std::vector<SharedSegment> free;     // the others
  // How many files were needed just before each of the last two purges.
  std::array<std::size_t, 2> segments_at_purges{};
  std::uint64_t last_write = 0;
  std::uint64_t next_sector = 0;  // of the last segment, where the next write goes

  // Corrupt files have left only the entries after this one, which is to be purged before anything is read.
  std::optional<LogId> due_purge;

  // Follows the next write, which continues the last segment or begins `segment`. False: the log would not be what the
  // changes say.
  [[nodiscard]] bool Apply(const SharedSegment& segment, const RecordHead& head, const std::vector<LogChange>& changes);
  // Requires: the entry is there.
  [[nodiscard]] std::deque<LogPlace>::const_iterator Find(LogIndex index) const;
  // Gives up the free files but for a few sound ones of `segment_bytes`. One stays when the disk is almost full, so
  // that deletes can still be logged.
  [[nodiscard]] std::vector<SharedSegment> TakeWaste(std::uint64_t segment_bytes,
                                                     std::optional<std::uint64_t> free_bytes);
};

// Reads entries one after the other, whatever happens to the log meanwhile. Any thread may have one.
class StoredEntries {
 public:
  // Requires: they are in `log`, or begin >= end.
  StoredEntries(const StoredLog& log, LogIndex begin, LogIndex end);
  [[nodiscard]] bool AtEnd() const { return next_ >= end_; }
  // Requires: !AtEnd(). Errors: kCorrupt, kIo.
  [[nodiscard]] std::expected<Entry, Error> Next();

 private:
  [[nodiscard]] std::expected<void, Error> Load(const LogPlace& place);

  LogIndex next_;
  const LogIndex end_;
  std::deque<LogPlace> places_;          // that were not read yet
  std::optional<SegmentReader> reader_;  // of the last one's file
  std::optional<LeaderId> lost_;         // of the last one
  std::deque<Entry> entries_;            // of the last one, from next_ on
};

}  // namespace metasrv::io
