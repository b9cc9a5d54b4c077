#include <algorithm>
#include <utility>
#include <vector>

#include "archive/state_sink.h"
#include "common/result.h"
#include "ctl/archive/selection.h"
#include "ctl/archive/texts.h"
#include "ctl/history/changes.h"
#include "ctl/history/timeline.h"
#include "ctl/offline/feed.h"

namespace metasrv::ctl {
namespace {

using archive::TimedEntry;

constexpr std::size_t kApplyEntries = 1024;
constexpr std::size_t kApplyBytes = std::size_t{8} << 20U;

// Loads the state, and finds the log's range.
class LogRangeSink final : public archive::StateSink {
 public:
  using StateSink::StateSink;

  std::expected<void, std::string> WriteLog(io::LogBatch batch) override {
    if (batch.reset_to) begin = end = batch.reset_to->index.Next();
    if (!batch.append.empty()) {
      if (begin == end) begin = batch.append.front().id.index;
      end = batch.append.back().id.index.Next();
    }
    if (batch.purge_to) begin = batch.purge_to->index.Next();
    return {};
  }

  LogIndex begin;
  LogIndex end;
};

// A backup has one state and a log that ends at or after it. Entries after the state can always be replayed. Earlier
// ones can if the log is the cluster's whole past: then a replay from an empty state arrives at the backup's hash.
class BackupTimeline final : public Timeline {
 public:
  BackupTimeline(const TimelineSource& source, const ArchiveBackend& backend, const Terminal& terminal)
      : db_(source.db),
        temp_dir_(source.archive.temp_dir.value_or(DefaultTempDir())),
        backend_(backend),
        terminal_(terminal) {}

  std::expected<void, std::string> Open() {
    const auto info = terminal_.files.Stat(db_, io::Links::kFollow);
    if (info && info->kind != io::FileKind::kFile && info->kind != io::FileKind::kAbsent) {
      return std::unexpected("--db '" + db_ + "' must be a regular file, because it is read several times");
    }
    SayTempDir(temp_dir_, terminal_);
    ASSIGN_OR_RETURN(loaded_, Load());
    RETURN_IF_ERROR(FindStateTime());
    return TryFromEmpty();
  }

  std::expected<void, std::string> Select(const Point& point) override {
    const std::string range = log_begin_ == log_end_ ? "no log entries"
                                                     : "entries " + std::to_string(log_begin_.value()) + " to " +
                                                           std::to_string(log_end_.value() - 1);
    terminal_.err << "    From: " << db_ << ", " << range << std::endl;
    if (point.target.time) terminal_.err << "    " << point.flag << ": " << TargetText(point.target) << std::endl;
    if (!point.target.index || *point.target.index < std::max(log_end_, state_end_)) return {};
    return std::unexpected(TargetText(point.target) + " is after the end of the backup, which has " + range);
  }

  std::expected<void, std::string> CheckHasState(const Point& point) const override {
    const archive::Target& target = point.target;
    const bool is_early = (target.index && target.index->Next() < state_end_) ||
                          (target.time && (!state_time_ || *target.time < *state_time_));
    if (is_whole_past_ || !is_early) return {};
    if (target.time && !state_time_) {
      return std::unexpected("the backup's log has no times; give " + point.flag + " the index of its state, " +
                             std::to_string(state_end_.value() - 1));
    }
    return std::unexpected("the backup has no state at " + TargetText(target) + ": its log lacks the cluster's first " +
                           "writes, so it can be replayed only from its state at " +
                           PointText(LogIndex(state_end_.value() - 1), state_time_.value_or(WallMillis())) +
                           ". Use an archive, or an older backup");
  }

  std::expected<std::unique_ptr<TempState>, std::string> Replay(const Point& /*base*/, const Point& until,
                                                                const Observer& observer) override {
    ASSIGN_OR_RETURN(auto state, is_whole_past_ ? NewState() : loaded_ != nullptr ? std::move(loaded_) : Load());
    RETURN_IF_ERROR(ApplyLog(*state, is_whole_past_ ? log_begin_ : state_end_, until, observer));
    return state;
  }

 private:
  using State = std::expected<std::unique_ptr<TempState>, std::string>;

  [[nodiscard]] State NewState() const {
    auto state = TempState::Create(backend_, terminal_, temp_dir_);
    if (!state) return std::unexpected(state.error().error.detail);
    return *std::move(state);
  }

  [[nodiscard]] State Load() {
    ASSIGN_OR_RETURN(const auto lines, BackupReader::Open(terminal_.files, db_, terminal_.in, terminal_.memory));
    ASSIGN_OR_RETURN(auto state, NewState());
    LogRangeSink sink(&state->scratch());
    backup::Importer importer(sink);
    const auto refused = [&](const std::string& error) {
      return std::unexpected(sink.has_failed() ? state->failure().error.detail : "'" + db_ + "': " + error);
    };
    const auto fed = FeedLines(*lines, terminal_, [&](std::string_view line) { return importer.Add(line); });
    if (!fed) return refused(fed.error());
    const auto report = importer.Finish();
    if (!report) return refused(ToString(report.error()));
    if (!report->lost.empty()) return refused(report->lost);
    log_begin_ = sink.begin;
    log_end_ = sink.end;
    state_end_ = report->last_applied ? report->last_applied->index.Next() : log_begin_;
    state_hash_ = report->state_hash;
    return state;
  }

  // Calls `visit` for the entries in order, until it returns false. An export has them before the state.
  std::expected<void, std::string> VisitLog(const std::function<bool(TimedEntry)>& visit) const {
    ASSIGN_OR_RETURN(const auto lines, BackupReader::Open(terminal_.files, db_, terminal_.in, terminal_.memory));
    Progress progress(terminal_, "Log: ", "entries");
    const auto count = static_cast<double>(log_end_.value() - log_begin_.value());
    backup::LineParser parser;
    for (LogIndex next = log_begin_; next < log_end_;) {
      ASSIGN_OR_RETURN(const auto text, lines->Next());
      auto line = parser.Parse(text.value_or(""));
      if (!line) return std::unexpected("'" + db_ + "' has changed while it was read");
      auto* const found = std::get_if<backup::EntryLine>(&line->record);
      if (found == nullptr || found->entry.id.index != next) continue;
      const WallMillis time(CommandIn(found->entry).time_ms());
      if (!visit({std::move(found->entry), time})) break;
      next = next.Next();
      progress.Advance([&] { return std::optional(static_cast<double>(progress.lines()) / count); });
    }
    return {};
  }

  std::expected<void, std::string> FindStateTime() {
    return VisitLog([this](const TimedEntry& timed) {
      const bool is_in_state = timed.entry.id.index < state_end_;
      if (!is_in_state && state_time_) return false;
      if (timed.time != WallMillis()) state_time_ = std::max(state_time_.value_or(timed.time), timed.time);
      return true;
    });
  }

  std::expected<void, std::string> TryFromEmpty() {
    ASSIGN_OR_RETURN(const auto state, NewState());
    if (log_begin_ < state_end_) {
      const Point until{{.index = LogIndex(state_end_.value() - 1)}};
      RETURN_IF_ERROR(ApplyLog(*state, log_begin_, until, {}));
    }
    is_whole_past_ = state->scratch().machine().state_hash() == state_hash_;
    if (is_whole_past_) loaded_.reset();
    return {};
  }

  std::expected<void, std::string> ApplyLog(TempState& state, LogIndex begin, const Point& until,
                                            const Observer& observer) const {
    std::vector<TimedEntry> batch;
    std::size_t bytes = 0;
    bool is_written = true;
    const auto flush = [&] {
      bytes = 0;
      is_written = is_written && state.scratch().Apply(std::exchange(batch, {}), observer.on_applied);
      return is_written;
    };
    auto visited = VisitLog([&](TimedEntry timed) {
      if (until.IsBefore(timed)) return false;
      if (timed.entry.id.index < begin) {
        if (observer.on_unreplayable) observer.on_unreplayable(timed);
        return true;
      }
      bytes += timed.entry.ByteSize();
      batch.push_back(std::move(timed));
      return (batch.size() < kApplyEntries && bytes < kApplyBytes) || flush();
    });
    if (visited && !flush()) return std::unexpected(state.failure().error.detail);
    return visited;
  }

  const std::string db_;
  const std::string temp_dir_;
  const ArchiveBackend& backend_;
  const Terminal& terminal_;
  LogIndex log_begin_;
  LogIndex log_end_;
  LogIndex state_end_;                    // the first entry that the state lacks
  std::optional<WallMillis> state_time_;  // from then on the state held; none: the log has no times
  std::uint64_t state_hash_ = 0;
  bool is_whole_past_ = false;
  std::unique_ptr<TempState> loaded_;  // for the first replay
};

}  // namespace

std::expected<std::unique_ptr<Timeline>, std::string> OpenBackupTimeline(const TimelineSource& source,
                                                                         const ArchiveBackend& backend,
                                                                         const Terminal& terminal) {
  auto timeline = std::make_unique<BackupTimeline>(source, backend, terminal);
  RETURN_IF_ERROR(timeline->Open());
  return timeline;
}

}  // namespace metasrv::ctl
