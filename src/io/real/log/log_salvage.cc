#include "io/real/log/log_salvage.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "common/result.h"

namespace metasrv::io {
namespace {

struct FoundRecord {
  SharedSegment file;
  std::uint64_t sector = 0;
  LogRecord record;  // without payloads
};
using Records = std::map<std::uint64_t, FoundRecord>;  // by write

// A record begins at a block, and the sectors of one write are adjacent.
Result<void> FindRecords(const SharedSegment& file, Records& records) {
  SegmentReader reader(file);
  std::uint64_t tried = 0;
  for (std::uint64_t place = 0; place < file->sectors(); place += kBlockSectors) {
    const auto sector = reader.At(place);
    if (!sector && sector.error().kind != ErrorKind::kCorrupt) return std::unexpected(sector.error());
    if (!sector || sector->write == 0 || std::exchange(tried, sector->write) == sector->write) continue;
    auto record = reader.Record(place, tried, Payloads::kSkip);
    if (!record && record.error().kind != ErrorKind::kCorrupt) return std::unexpected(record.error());
    if (record && *record) records.try_emplace(tried, FoundRecord{file, place, **std::move(record)});
  }
  return {};
}

// Lets `log` go on with `write`, although the writes before it are lost. `last`: the newest entry so far.
void Resume(StoredLog& log, std::uint64_t write, const FoundRecord& found, const std::optional<LogId>& last) {
  const LogChange& next = found.record.changes.front();
  const LogIndex end = log.facts.extent.end;
  if (last && !log.places.empty() && end < next.begin())
    log.places.push_back({.first = end, .lost = last->leader_id()});
  log.facts.extent = {next.after.first, std::max(next.after.first, next.begin()), next.after.anchored};
  log.segments = {found.file};
  log.next_sector = found.sector;
  log.last_write = write - 1;
}

// The log begins behind the losses that the state covers.
void ReportLosses(StoredLog& log, const RecoveryOptions& options) {
  LogExtent& extent = log.facts.extent;
  LogIndex first = log.places.empty() ? extent.end : std::max(extent.first, log.places.front().first);
  for (auto place = log.places.begin(); place != log.places.end(); ++place) {
    if (!place->lost) continue;
    const LogIndex end = place + 1 == log.places.end() ? extent.end : (place + 1)->first;
    const LogIndex begin = std::max({place->first, first, std::min(end, EndOf(options.applied))});
    if (begin > place->first) first = begin;
    if (begin >= end) continue;
    std::optional<LogId>& committed = log.facts.rest.committed;
    if (committed && begin <= committed->index && committed->index < end) committed.reset();
    options.on_loss("entries " + std::to_string(begin.value()) + " to " + std::to_string(end.Prev().value()) +
                    ". Their keys keep older values, and later conditional writes may have another outcome");
  }
  if (first != extent.first) log.facts.rest.purged.reset();
  extent.first = first;
}

}  // namespace

Result<StoredLog> SalvageLog(const std::vector<SharedSegment>& files, const RecoveryOptions& options) {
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

}  // namespace metasrv::io
