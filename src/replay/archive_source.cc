#include "replay/archive_source.h"

#include <algorithm>
#include <utility>

#include "common/result.h"
#include "replay/full_reader.h"

namespace metasrv::replay {

ArchiveSource::ArchiveSource(const archive::Bucket& bucket, const archive::Plan& plan) : bucket_(bucket), plan_(plan) {}

io::Result<void> ArchiveSource::LoadBase(ScratchState& state, io::Worker& reader, const std::function<void()>& on_row) {
  std::vector<std::string> names;
  names.reserve(logs_.size());
  for (const archive::LogObject& log : logs_) names.push_back(NameOf(log));
  bucket_.store.Prefetch(std::move(names));
  RETURN_IF_ERROR(ReadFull(bucket_, plan_.base, &state, reader, on_row));
  last_ = state.machine().last_applied().value();
  return {};
}

io::Result<Chunk> ArchiveSource::Next() {
  if (logs_.empty()) return Chunk();
  const archive::LogObject& log = std::exchange(logs_, logs_.subspan(1)).front();
  ASSIGN_OR_RETURN(archive::LogContent content, ReadLog(bucket_, log));
  const std::size_t known = last_.index.Next().value() - log.first.value();
  if (!IsContinuedBy(content, known)) {
    return archive::Corrupt(NameOf(log), "it does not continue entry " + ToString(last_) +
                                             "; two copies of one cluster may have written to this archive");
  }
  Chunk chunk{.entries = std::move(content.entries), .place = " in the object '" + NameOf(log) + "'"};
  chunk.entries.erase(chunk.entries.begin(), chunk.entries.begin() + static_cast<std::ptrdiff_t>(known));
  last_ = chunk.entries.back().entry.id;
  time_ = log.last.time;
  for (; !checkpoints_.empty() && checkpoints_.front().at.index <= last_.index;
       checkpoints_ = checkpoints_.subspan(1)) {
    const archive::FullBackup& full = checkpoints_.front();
    chunk.hashes.push_back({full.at.index, full.state_hash, NameOf(full)});
  }
  if (content.state_hash) chunk.hashes.push_back({last_.index, *content.state_hash, NameOf(log)});
  return chunk;
}

// `known`: how many of its entries were read before. Index, term and millisecond identify an entry, even between
// clusters whose terms count from the same backup.
bool ArchiveSource::IsContinuedBy(const archive::LogContent& content, std::size_t known) const {
  WallMillis time = content.previous_time;
  for (const TimedEntry& entry : std::span(content.entries).first(known)) time = std::max(time, entry.time);
  const Term term = known == 0 ? content.previous_term : content.entries[known - 1].entry.id.term;
  return term == last_.term && (time == WallMillis() || time_ == WallMillis() || time == time_);
}

}  // namespace metasrv::replay
