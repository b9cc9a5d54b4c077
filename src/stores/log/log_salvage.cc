#include "stores/log/log_salvage.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "common/result.h"

namespace metasrv::stores {
namespace {

struct FoundRecord {
  SharedSegment file;
  std::uint64_t sector = 0;
  LogRecord record;  // without payloads
};
using Records = std::map<std::uint64_t, FoundRecord>;  // keyed by the write's sequence number

// Adds the intact records of `file` to `records`. A record begins at a block boundary and its sectors are adjacent, so
// only the first block of each write is tried.
io::Result<void> FindRecords(const SharedSegment& file, Records& records) {
  SegmentReader reader(file);
  std::uint64_t tried = 0;
  for (std::uint64_t position = 0; position < file->sectors(); position += kBlockSectors) {
    const auto sector = reader.At(position);
    if (!sector && sector.error().kind != io::ErrorKind::kCorrupt) return std::unexpected(sector.error());
    if (!sector || sector->write == 0 || sector->write == tried) continue;
    tried = sector->write;
    auto record = reader.Record(position, tried, Payloads::kSkip);
    if (!record && record.error().kind != io::ErrorKind::kCorrupt) return std::unexpected(record.error());
    if (record && *record) records.try_emplace(tried, FoundRecord{file, position, **std::move(record)});
  }
  return {};
}

// Lets `log` continue with `write` although the preceding writes are lost. `last` is the newest entry found so far.
void Resume(StoredLog& log, std::uint64_t write, const FoundRecord& found, const std::optional<LogId>& last) {
  const LogChange& next = found.record.changes.front();
  const LogIndex end = log.metadata.extent.end;
  if (last && !log.locations.empty() && end < next.begin())
    log.locations.push_back({.first = end, .lost = last->leader_id()});
  log.metadata.extent = {next.after.first, std::max(next.after.first, next.begin()), next.after.anchored};
  log.segments = {found.file};
  log.next_sector = found.sector;
  log.last_write = write - 1;
}

// Reports the lost entries that the state does not include, and moves the start of the log past those that it does.
void ReportLosses(StoredLog& log, const RecoveryOptions& options) {
  LogExtent& extent = log.metadata.extent;
  LogIndex first = log.locations.empty() ? extent.end : std::max(extent.first, log.locations.front().first);
  for (auto position = log.locations.begin(); position != log.locations.end(); ++position) {
    if (!position->lost) continue;
    const LogIndex end = position + 1 == log.locations.end() ? extent.end : (position + 1)->first;
    const LogIndex begin = std::max({position->first, first, std::min(end, EndOf(options.applied))});
    if (begin > position->first) first = begin;
    if (begin >= end) continue;
    std::optional<LogId>& committed = log.metadata.rest.committed;
    if (committed && begin <= committed->index && committed->index < end) committed.reset();
    options.on_loss("entries " + std::to_string(begin.value()) + " to " + std::to_string(end.Prev().value()) +
                    ". Their keys keep older values, and later conditional writes may have another outcome");
  }
  if (first != extent.first) log.metadata.rest.purged.reset();
  extent.first = first;
}

}  // namespace

io::Result<StoredLog> SalvageLog(const std::vector<SharedSegment>& files, const RecoveryOptions& options) {
  Records records;
  for (const SharedSegment& file : files) RETURN_IF_ERROR(FindRecords(file, records));
  StoredLog log;
  if (records.empty()) return log;
  records.erase(records.begin(), records.lower_bound(records.rbegin()->second.record.head.needed_from));
  std::optional<LogId> last;
  for (const auto& [write, found] : records) {
    if (log.segments.empty() || write != log.last_write + 1) Resume(log, write, found, last);
    if (!log.Apply(found.file, found.record.head, found.record.changes)) break;
    for (const LogChange& change : found.record.changes) {
      if (!change.batch.append.empty()) last = change.batch.append.back().id;
    }
  }
  ReportLosses(log, options);
  return log;
}

}  // namespace metasrv::stores
