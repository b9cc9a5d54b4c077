#include "io/real/log/stored_log.h"

#include <algorithm>
#include <utility>
#include "common/result.h"
#include "io/real/knobs.h"

namespace metasrv::io {

bool StoredLog::Apply(const SharedSegment& segment, const RecordHead& head, const std::vector<LogChange>& changes) {
  if (segments.empty() || segments.back() != segment) {
    segments.push_back(segment);
    next_sector = 0;
  }
  ++last_write;
  for (const LogChange& change : changes) {
    if (change.after.first > facts.extent.first) segments_at_purges = {segments_at_purges[1], segments.size()};
    if (!facts.Apply(change.batch) || facts.extent != change.after) return false;
    while (!places.empty() && places.back().first >= change.begin()) places.pop_back();
    if (!change.batch.append.empty() && (places.empty() || places.back().write != last_write)) {
      places.push_back({change.begin(), segment, next_sector, last_write});
    }
    while (places.size() > 1 && places[1].first <= change.after.first) places.pop_front();
    if (change.after.Count() == 0) places.clear();
  }
  next_sector += BlocksFor(head.bytes) * kBlockSectors;
  while (segments.size() > 1 && segments[1]->first_write <= head.needed_from) {
    free.push_back(std::move(segments.front()));
    segments.pop_front();
  }
  return true;
}

std::deque<LogPlace>::const_iterator StoredLog::Find(LogIndex index) const {
  return std::ranges::upper_bound(places, index, {}, &LogPlace::first) - 1;
}

std::vector<SharedSegment> StoredLog::TakeWaste(std::uint64_t segment_bytes, std::optional<std::uint64_t> free_bytes) {
  constexpr std::uint64_t kShareOfFreeSpace = 64;
  const std::uint64_t affordable = free_bytes.value_or(UINT64_MAX) / kShareOfFreeSpace / segment_bytes;
  // One large purge is no sign of a busy log, but two in a row are.
  const std::uint64_t needed = std::max(segments.size(), std::ranges::min(segments_at_purges));
  const auto kept_max = std::clamp<std::uint64_t>(std::min(affordable, needed), 1, knobs.free_files_max);
  std::vector<SharedSegment> waste;
  std::size_t kept = 0;
  std::erase_if(free, [&](const SharedSegment& file) {
    const bool stays = file->is_sound && file->file->size() == segment_bytes && ++kept <= kept_max;
    if (!stays) waste.push_back(file);
    return !stays;
  });
  return waste;
}

StoredEntries::StoredEntries(const StoredLog& log, LogIndex begin, LogIndex end) : next_(begin), end_(end) {
  if (begin < end) places_.assign(log.Find(begin), std::ranges::lower_bound(log.places, end, {}, &LogPlace::first));
}

std::expected<void, Error> StoredEntries::Load(const LogPlace& place) {
  lost_ = place.lost;
  if (lost_) return {};
  if (!reader_ || reader_->segment() != place.segment) reader_.emplace(place.segment);
  ASSIGN_OR_RETURN(const auto record, reader_->Record(place.sector, place.write, Payloads::kRead));
  if (!record) return std::unexpected(place.segment->Corrupt(place.sector, "has lost its record"));
  entries_.clear();
  for (const LogChange& change : record->changes) change.ApplyTo(entries_);
  std::erase_if(entries_, [this](const Entry& entry) { return entry.id.index < next_; });
  return {};
}

std::expected<Entry, Error> StoredEntries::Next() {
  if (!places_.empty() && places_.front().first <= next_) {
    RETURN_IF_ERROR(Load(places_.front()));
    places_.pop_front();
  }
  if (lost_) entries_ = {Entry::Blank({lost_->term, lost_->node_id, next_})};
  if (entries_.empty() || entries_.front().id.index != next_) {
    return std::unexpected(Error{ErrorKind::kCorrupt, "raft log: entry " + std::to_string(next_.value()) + " is gone"});
  }
  Entry entry = std::move(entries_.front());
  entries_.pop_front();
  next_ = next_.Next();
  return entry;
}

}  // namespace metasrv::io
