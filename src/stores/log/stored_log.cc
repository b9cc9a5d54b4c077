#include "stores/log/stored_log.h"

#include <algorithm>
#include <utility>
#include "common/result.h"
#include "stores/knobs.h"

namespace metasrv::stores {

bool StoredLog::Apply(const SharedSegment& segment, const RecordHead& head, const std::vector<LogChange>& changes) {
  if (segments.empty() || segments.back() != segment) {
    segments.push_back(segment);
    next_sector = 0;
  }
  ++last_write;
  for (const LogChange& change : changes) {
    if (change.after.first > metadata.extent.first) segments_at_purges = {segments_at_purges[1], segments.size()};
    if (!metadata.Apply(change.batch) || metadata.extent != change.after) return false;
    while (!locations.empty() && locations.back().first >= change.begin()) locations.pop_back();
    if (!change.batch.append.empty() && (locations.empty() || locations.back().write != last_write)) {
      locations.push_back({change.begin(), segment, next_sector, last_write});
    }
    while (locations.size() > 1 && locations[1].first <= change.after.first) locations.pop_front();
    if (change.after.Count() == 0) locations.clear();
  }
  next_sector += BlocksFor(head.bytes) * kBlockSectors;
  while (segments.size() > 1 && segments[1]->first_write <= head.needed_from) {
    free.push_back(std::move(segments.front()));
    segments.pop_front();
  }
  return true;
}

std::deque<RecordLocation>::const_iterator StoredLog::Find(LogIndex index) const {
  return std::ranges::upper_bound(locations, index, {}, &RecordLocation::first) - 1;
}

std::vector<SharedSegment> StoredLog::TakeSurplusFiles(std::uint64_t segment_bytes,
                                                       std::optional<std::uint64_t> free_bytes) {
  constexpr std::uint64_t kShareOfFreeSpace = 64;
  const std::uint64_t affordable = free_bytes.value_or(UINT64_MAX) / kShareOfFreeSpace / segment_bytes;
  // Keep as many files as the log had before both of its last two purges: one large purge does not indicate a busy log,
  // but two in a row do.
  const std::uint64_t needed = std::max(segments.size(), std::ranges::min(segments_at_purges));
  const auto kept_max = std::clamp<std::uint64_t>(std::min(affordable, needed), 1, knobs.free_files_max);
  std::vector<SharedSegment> surplus;
  std::size_t kept = 0;
  std::erase_if(free, [&](const SharedSegment& file) {
    const bool stays = file->is_writable && file->file->size() == segment_bytes && ++kept <= kept_max;
    if (!stays) surplus.push_back(file);
    return !stays;
  });
  return surplus;
}

StoredEntries::StoredEntries(const StoredLog& log, LogIndex begin, LogIndex end) : next_(begin), end_(end) {
  if (begin < end)
    locations_.assign(log.Find(begin), std::ranges::lower_bound(log.locations, end, {}, &RecordLocation::first));
}

std::expected<void, io::Error> StoredEntries::Load(const RecordLocation& location) {
  lost_ = location.lost;
  if (lost_) return {};
  if (!reader_ || reader_->segment() != location.segment) reader_.emplace(location.segment);
  ASSIGN_OR_RETURN(const auto record, reader_->Record(location.sector, location.write, Payloads::kRead));
  if (!record) return std::unexpected(location.segment->Corrupt(location.sector, "has lost its record"));
  entries_.clear();
  for (const LogChange& change : record->changes) change.ApplyTo(entries_);
  std::erase_if(entries_, [this](const Entry& entry) { return entry.id.index < next_; });
  return {};
}

std::expected<Entry, io::Error> StoredEntries::Next() {
  if (!locations_.empty() && locations_.front().first <= next_) {
    RETURN_IF_ERROR(Load(locations_.front()));
    locations_.pop_front();
  }
  if (lost_) entries_ = {Entry::Blank({lost_->term, lost_->node_id, next_})};
  if (entries_.empty() || entries_.front().id.index != next_) {
    return std::unexpected(
        io::Error{io::ErrorKind::kCorrupt, "raft log: entry " + std::to_string(next_.value()) + " is gone"});
  }
  Entry entry = std::move(entries_.front());
  entries_.pop_front();
  next_ = next_.Next();
  return entry;
}

}  // namespace metasrv::stores
