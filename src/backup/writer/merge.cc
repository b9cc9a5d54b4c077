#include "backup/writer/merge.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "backup/archive/deletion.h"
#include "backup/archive/log_reader.h"
#include "common/check.h"
#include "common/result.h"

namespace metasrv::archive {
namespace {

// Contiguous log objects, as one.
class Merged {
 public:
  // False: `piece` begins the next one. A change of the dating does too, so that a wrong clock stays visible.
  bool Add(LogReader::Piece piece, WallMillis stored_at, std::size_t bytes_max) {
    const auto entries = std::span(piece.content.entries).subspan(is_empty() ? 0 : piece.known);
    std::size_t bytes = bytes_;
    for (const TimedEntry& timed : entries) bytes += timed.entry.ByteSize();
    const Dating dating = stored_at == WallMillis() ? Dating::kPlausible : DatingOf(piece.last.time, stored_at);
    if (is_empty()) {
      log_ = {piece.log.history, piece.log.first, piece.last};
      content_ = {piece.content.previous_term, piece.content.previous_time, {}, std::nullopt};
    } else if (bytes > bytes_max || content_.entries.size() + entries.size() > kLogObjectEntriesMax ||
               dating != dating_) {
      return false;
    }
    std::ranges::move(entries, std::back_inserter(content_.entries));
    log_.last = {piece.last.index, piece.last.term, std::max(log_.last.time, piece.last.time),
                 std::max(log_.last.seq, piece.last.seq)};
    log_.stored_at = stored_at;
    content_.state_hash = piece.content.state_hash;
    bytes_ = bytes;
    dating_ = dating;
    return true;
  }

  io::Result<MergeStep> Upload(const Bucket& bucket, std::uint64_t tag) {
    CHECK(!is_empty());
    CHECK_EQ(content_.entries.front().entry.id.index, log_.first);
    CHECK_EQ(content_.entries.back().entry.id.index, log_.last.index);
    CHECK_EQ(log_.first.value() + content_.entries.size(), log_.last.index.Next().value());
    log_.tier = Tier::kMerged;
    log_.tag = tag;
    const std::string bytes = EncodeLog(bucket.key, log_, std::exchange(content_, {}));
    RETURN_IF_ERROR(bucket.store.Put(NameOf(log_), bytes));
    return MergeStep{log_.last.index, bytes.size(), true};
  }

  [[nodiscard]] bool is_empty() const { return content_.entries.empty(); }

 private:
  LogObject log_;
  LogContent content_;
  std::size_t bytes_ = 0;
  Dating dating_{};
};

io::Result<std::optional<LogObject>> FindNewestMerged(io::ObjectStore& store, const HistoryId& history, LogIndex hint) {
  std::optional<LogObject> newest;
  RETURN_IF_ERROR(VisitLogs(store, history, Tier::kMerged, hint, [&](const ListedLog& listed) {
    newest = listed.log;
    return true;
  }));
  return newest || hint == LogIndex() ? newest : FindNewestMerged(store, history, LogIndex());
}

// Empty if no object has the entry after `end`, or that object is lost.
io::Result<Merged> ReadRun(const Bucket& bucket, const ListedLogs& recent, LogIndex end, std::size_t bytes_max) {
  const std::vector<LogObject> chain = ChainAfter(end, recent);
  LogReader reader(bucket, chain, end, std::nullopt);
  Merged merged;
  while (true) {
    auto piece = reader.Next();
    if (!piece && !IsLost(piece.error())) return std::unexpected(piece.error());
    if (!piece || !piece->has_value()) return merged;
    const auto listed =
        std::ranges::find(recent, piece->value().log.tag, [](const ListedLog& one) { return one.log.tag; });
    const WallMillis stored_at = listed == recent.end() ? WallMillis() : listed->stored_at.value_or(WallMillis());
    if (!merged.Add(std::move(*piece).value(), stored_at, bytes_max)) return merged;
  }
}

}  // namespace

io::Result<MergeStep> MergeSome(const Bucket& bucket, const HistoryId& history, LogIndex hint, std::uint64_t tag,
                                const ArchiverOptions& options) {
  ASSIGN_OR_RETURN(const auto newest, FindNewestMerged(bucket.store, history, hint));
  const LogIndex end = newest ? newest->last.index : LogIndex();
  std::vector<LogObject> sources;
  ListedLogs recent;
  // The last one must stay, for ListLogs. So it must not end where another one does, which two leaders can bring about.
  const auto has_enough = [&] {
    return recent.size() > options.merge_objects && recent.back().log.last.index > recent.rbegin()[1].log.last.index;
  };
  const auto take = [&](const ListedLog& listed) {
    if (listed.log.last.index > end) recent.push_back(listed);
    if (newest && listed.log.last.index <= end && listed.log.first >= newest->first) sources.push_back(listed.log);
    return !has_enough();
  };
  RETURN_IF_ERROR(VisitLogs(bucket.store, history, Tier::kRecent, newest ? newest->first : LogIndex(), take));
  ASSIGN_OR_RETURN(const Deletion deletion, newest ? PlanMerge(bucket, *newest, sources) : Deletion());
  RETURN_IF_ERROR(Delete(bucket.store, deletion));
  const bool has_deleted = !deletion.names.empty();
  if (has_deleted || !has_enough()) return MergeStep{end, 0, has_deleted};
  recent.pop_back();
  ASSIGN_OR_RETURN(Merged merged, ReadRun(bucket, recent, end, options.log_object_bytes));
  // After a hole it goes on with the first object that can be read.
  for (auto next = recent.begin(); merged.is_empty() && next != recent.end(); ++next) {
    const LogIndex before = std::max(next->log.first, end.Next()).Prev();
    ASSIGN_OR_RETURN(merged, ReadRun(bucket, recent, before, options.log_object_bytes));
  }
  return merged.is_empty() ? MergeStep{end, 0, false} : merged.Upload(bucket, tag);
}

}  // namespace metasrv::archive
