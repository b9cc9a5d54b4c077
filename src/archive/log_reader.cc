#include "archive/log_reader.h"

#include <algorithm>
#include <utility>

#include "common/result.h"

namespace metasrv::archive {
namespace {

void CutAfter(LogIndex end, LogReader::LoadedObject& loaded) {
  if (loaded.last.index <= end) return;
  LogContent& content = loaded.content;
  std::erase_if(content.entries, [end](const TimedEntry& timed) { return timed.entry.id.index > end; });
  content.state_hash.reset();
  loaded.last = {end, content.entries.back().entry.id.term, content.previous_time, loaded.last.seq};
  for (const TimedEntry& timed : content.entries) loaded.last.time = std::max(loaded.last.time, timed.time);
}

}  // namespace

void LogReader::Prefetch() const {
  std::vector<std::string> names;
  names.reserve(chain_.size());
  for (const LogObject& log : chain_) names.push_back(NameOf(log));
  bucket_.store.Prefetch(std::move(names));
}

io::Result<std::optional<LogReader::LoadedObject>> LogReader::Next() {
  if (chain_.empty()) return std::nullopt;
  io::Result<LogContent> content = ReadLog(bucket_, chain_.front());
  const bool is_as_listed = content.has_value();
  ASSIGN_OR_RETURN(LoadedObject loaded, is_as_listed ? LoadedObject{chain_.front(), *std::move(content)}
                                                     : ReadInsteadOf(chain_.front(), content.error()));
  loaded.overlap = last_.Next().value() - loaded.log.first.value();
  if (!IsContinuedBy(loaded)) {
    return Corrupt(NameOf(loaded.log), "it does not continue entry " + std::to_string(last_.value()) +
                                           "; two copies of one cluster may have written to this archive");
  }
  loaded.last = loaded.log.last;
  CutAfter(chain_.back().last.index, loaded);
  last_ = loaded.last.index;
  term_ = loaded.last.term;
  time_ = loaded.last.time;
  while (!chain_.empty() && chain_.front().last.index <= last_) chain_ = chain_.subspan(1);
  if (!is_as_listed) Prefetch();
  return loaded;
}

// Reads another object that contains the next entry. Errors: `error`, if no object can replace `lost`.
io::Result<LogReader::LoadedObject> LogReader::ReadInsteadOf(const LogObject& lost, const io::Error& error) const {
  if (!IsLost(error)) return std::unexpected(error);
  for (Names tried = {NameOf(lost)};;) {
    ASSIGN_OR_RETURN(const ListedLogs logs, ListLogs(bucket_.store, lost.history, last_, tried));
    const std::vector<LogObject> others = ChainAfter(last_, logs);
    if (others.empty()) return std::unexpected(error);
    io::Result<LogContent> content = ReadLog(bucket_, others.front());
    if (content) return LoadedObject{others.front(), *std::move(content)};
    if (!IsLost(content.error())) return std::unexpected(content.error());
    tried.insert(NameOf(others.front()));
  }
}

// Index, term and log time together identify an entry. The term alone does not, because two clusters restored from the
// same backup reuse the same terms.
bool LogReader::IsContinuedBy(const LoadedObject& loaded) const {
  const LogContent& content = loaded.content;
  WallMillis time = content.previous_time;
  for (const TimedEntry& entry : std::span(content.entries).first(loaded.overlap)) time = std::max(time, entry.time);
  const Term term = loaded.overlap == 0 ? content.previous_term : content.entries[loaded.overlap - 1].entry.id.term;
  return term == term_.value_or(term) && (time == WallMillis() || time_ == WallMillis() || time == time_);
}

}  // namespace metasrv::archive
