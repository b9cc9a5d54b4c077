#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "stores/log/log_sectors.h"

namespace metasrv::stores {

// The position on disk of a record with entries. It supplies the entries from `first` up to the `first` of the next
// location.
struct RecordLocation {
  LogIndex first;
  SharedSegment segment{};
  std::uint64_t sector = 0;
  std::uint64_t write = 0;  // the sequence number of the record's write
  // Set only by SalvageLog: the record is lost, and blank entries of this leader replace its entries.
  std::optional<LeaderId> lost{};
};

// The in-memory index of the durable log: its metadata, its files and the locations of its records. Recovery and the
// running log both update it by calling Apply for each write.
struct StoredLog {
  LogMetadata metadata;
  std::deque<RecordLocation> locations;
  std::deque<SharedSegment> segments;  // the files that are still needed, the oldest first
  std::vector<SharedSegment> free;     // files that can be reused or removed
  // How many files were needed just before each of the last two purges.
  std::array<std::size_t, 2> segments_at_purges{};
  std::uint64_t last_write = 0;
  std::uint64_t next_sector = 0;  // the sector of the last segment where the next write goes

  // Set if corruption has destroyed entries up to this one. The log must be purged up to it before anything is read.
  std::optional<LogId> due_purge;

  // Records the next write, which continues the last segment or starts `segment`. Returns false if a change does not
  // produce the extent that it states.
  [[nodiscard]] bool Apply(const SharedSegment& segment, const RecordHead& head, const std::vector<LogChange>& changes);
  // Returns the location of the entry at `index`. Requires: the log has that entry.
  [[nodiscard]] std::deque<RecordLocation>::const_iterator Find(LogIndex index) const;
  // Removes and returns the free files, except for a few writable ones of `segment_bytes` that are kept for reuse. One
  // is kept even if the disk is almost full, so that deletes can still be logged.
  [[nodiscard]] std::vector<SharedSegment> TakeSurplusFiles(std::uint64_t segment_bytes,
                                                            std::optional<std::uint64_t> free_bytes);
};

// Reads a range of entries in order, unaffected by later changes of the log. May be used on any thread.
class StoredEntries {
 public:
  // Requires: `log` has the entries [begin, end), or begin >= end.
  StoredEntries(const StoredLog& log, LogIndex begin, LogIndex end);
  [[nodiscard]] bool AtEnd() const { return next_ >= end_; }
  // Requires: !AtEnd(). Errors: kCorrupt, kIo.
  [[nodiscard]] std::expected<Entry, io::Error> Next();

 private:
  [[nodiscard]] std::expected<void, io::Error> Load(const RecordLocation& location);

  LogIndex next_;
  const LogIndex end_;
  std::deque<RecordLocation> locations_;  // records that were not read yet
  std::optional<SegmentReader> reader_;   // reads the file of the current record
  std::optional<LeaderId> lost_;          // set if the current record is lost
  std::deque<Entry> entries_;             // the entries of the current record, from `next_` on
};

}  // namespace metasrv::stores
