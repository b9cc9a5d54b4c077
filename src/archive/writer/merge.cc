#include "archive/writer/merge.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "archive/deletion.h"
#include "archive/log_reader.h"
#include "common/check.h"
#include "common/result.h"

namespace metasrv::archive {
namespace {

// Accumulates contiguous log objects into one merged object.
class Merged {
 public:
  // Adds `loaded`, or returns false if it must begin the next merged object. That is the case at the size limits, and
  // when the EntryTiming changes, so that a wrong clock stays visible after the merge.
  bool Add(LogReader::LoadedObject loaded, WallMillis stored_at, std::size_t bytes_max) {
    const auto entries = std::span(loaded.content.entries).subspan(is_empty() ? 0 : loaded.overlap);
    std::size_t bytes = bytes_;
    for (const TimedEntry& timed : entries) bytes += timed.entry.ByteSize();
    const EntryTiming timing =
        stored_at == WallMillis() ? EntryTiming::kPlausible : TimingOf(loaded.last.time, stored_at);
    if (is_empty()) {
      log_ = {loaded.log.history, loaded.log.first, loaded.last};
      content_ = {loaded.content.previous_term, loaded.content.previous_time, {}, std::nullopt};
    } else if (bytes > bytes_max || content_.entries.size() + entries.size() > kLogObjectEntriesMax ||
               timing != timing_) {
      return false;
    }
    std::ranges::move(entries, std::back_inserter(content_.entries));
    log_.last = {loaded.last.index, loaded.last.term, std::max(log_.last.time, loaded.last.time),
                 std::max(log_.last.seq, loaded.last.seq)};
    log_.stored_at = stored_at;
    content_.state_hash = loaded.content.state_hash;
    bytes_ = bytes;
    timing_ = timing;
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
  EntryTiming timing_{};
};

io::Result<std::optional<LogObject>> FindNewestMerged(io::ObjectStore& store, const HistoryId& history, LogIndex hint) {
  std::optional<LogObject> newest;
  RETURN_IF_ERROR(VisitLogs(store, history, Tier::kMerged, hint, [&](const ListedLog& listed) {
    newest = listed.log;
    return true;
  }));
  return newest || hint == LogIndex() ? newest : FindNewestMerged(store, history, LogIndex());
}

// Reads and merges the contiguous objects after `end`. The result is empty if no readable object has the entry after
// `end`.
io::Result<Merged> ReadRun(const Bucket& bucket, const ListedLogs& recent, LogIndex end, std::size_t bytes_max) {
  const std::vector<LogObject> chain = ChainAfter(end, recent);
  LogReader reader(bucket, chain, end, std::nullopt);
  Merged merged;
  while (true) {
    auto loaded = reader.Next();
    if (!loaded && !IsLost(loaded.error())) return std::unexpected(loaded.error());
    if (!loaded || !loaded->has_value()) return merged;
    const auto listed =
        std::ranges::find(recent, loaded->value().log.tag, [](const ListedLog& one) { return one.log.tag; });
    const WallMillis stored_at = listed == recent.end() ? WallMillis() : listed->stored_at.value_or(WallMillis());
    if (!merged.Add(std::move(*loaded).value(), stored_at, bytes_max)) return merged;
  }
}

}  // namespace

io::Result<MergeStep> MergeSome(const Bucket& bucket, const HistoryId& history, LogIndex hint, std::uint64_t tag,
                                const ArchiverOptions& options) {
  ASSIGN_OR_RETURN(const auto newest, FindNewestMerged(bucket.store, history, hint));
  const LogIndex end = newest ? newest->last.index : LogIndex();
  std::vector<LogObject> sources;
  ListedLogs recent;
  // The last recent object must stay unmerged, so that ListLogs can detect a concurrent merge. It must therefore end
  // after all the others. Two objects can end at the same index if two leaders have uploaded them.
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
  // After a gap in the log, the merge resumes at the first readable object.
  for (auto next = recent.begin(); merged.is_empty() && next != recent.end(); ++next) {
    const LogIndex before = std::max(next->log.first, end.Next()).Prev();
    ASSIGN_OR_RETURN(merged, ReadRun(bucket, recent, before, options.log_object_bytes));
  }
  return merged.is_empty() ? MergeStep{end, 0, false} : merged.Upload(bucket, tag);
}

}  // namespace metasrv::archive
