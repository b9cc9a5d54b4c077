#include "backup/archive/log_reader.h"

#include <algorithm>
#include <utility>

#include "common/result.h"

namespace metasrv::archive {
namespace {

void CutAfter(LogIndex end, LogReader::Piece& piece) {
  if (piece.last.index <= end) return;
  LogContent& content = piece.content;
  std::erase_if(content.entries, [end](const TimedEntry& timed) { return timed.entry.id.index > end; });
  content.state_hash.reset();
  piece.last = {end, content.entries.back().entry.id.term, content.previous_time, piece.last.seq};
  for (const TimedEntry& timed : content.entries) piece.last.time = std::max(piece.last.time, timed.time);
}

}  // namespace

void LogReader::Prefetch() const {
  std::vector<std::string> names;
  names.reserve(chain_.size());
  for (const LogObject& log : chain_) names.push_back(NameOf(log));
  bucket_.store.Prefetch(std::move(names));
}

io::Result<std::optional<LogReader::Piece>> LogReader::Next() {
  if (chain_.empty()) return std::nullopt;
  io::Result<LogContent> content = ReadLog(bucket_, chain_.front());
  const bool is_as_listed = content.has_value();
  ASSIGN_OR_RETURN(Piece piece, is_as_listed ? Piece{chain_.front(), *std::move(content)}
                                             : ReadInsteadOf(chain_.front(), content.error()));
  piece.known = last_.Next().value() - piece.log.first.value();
  if (!IsContinuedBy(piece)) {
    return Corrupt(NameOf(piece.log), "it does not continue entry " + std::to_string(last_.value()) +
                                          "; two copies of one cluster may have written to this archive");
  }
  piece.last = piece.log.last;
  CutAfter(chain_.back().last.index, piece);
  last_ = piece.last.index;
  term_ = piece.last.term;
  time_ = piece.last.time;
  while (!chain_.empty() && chain_.front().last.index <= last_) chain_ = chain_.subspan(1);
  if (!is_as_listed) Prefetch();
  return piece;
}

// Errors: `error`, if no object can replace `lost`.
io::Result<LogReader::Piece> LogReader::ReadInsteadOf(const LogObject& lost, const io::Error& error) const {
  if (!IsLost(error)) return std::unexpected(error);
  for (Names tried = {NameOf(lost)};;) {
    ASSIGN_OR_RETURN(const ListedLogs logs, ListLogs(bucket_.store, lost.history, last_, tried));
    const std::vector<LogObject> others = ChainAfter(last_, logs);
    if (others.empty()) return std::unexpected(error);
    io::Result<LogContent> content = ReadLog(bucket_, others.front());
    if (content) return Piece{others.front(), *std::move(content)};
    if (!IsLost(content.error())) return std::unexpected(content.error());
    tried.insert(NameOf(others.front()));
  }
}

// Index, term and millisecond identify an entry, even between clusters whose terms count from the same backup.
bool LogReader::IsContinuedBy(const Piece& piece) const {
  const LogContent& content = piece.content;
  WallMillis time = content.previous_time;
  for (const TimedEntry& entry : std::span(content.entries).first(piece.known)) time = std::max(time, entry.time);
  const Term term = piece.known == 0 ? content.previous_term : content.entries[piece.known - 1].entry.id.term;
  return term == term_.value_or(term) && (time == WallMillis() || time_ == WallMillis() || time == time_);
}

}  // namespace metasrv::archive
