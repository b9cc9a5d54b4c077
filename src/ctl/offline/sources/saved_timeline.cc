#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/result.h"
#include "ctl/offline/sources/replaying.h"
#include "ctl/offline/sources/saved_log.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "ctl/offline/terminal/backup_texts.h"
#include "sm/row_codec.h"

namespace metasrv::ctl {

namespace {

archive::TimedEntry Timed(Entry entry) {
  pb::Command command;
  const bool has_command = entry.kind == EntryKind::kNormal && sm::ParseCommand(*entry.payload, command);
  return {std::move(entry), WallMillis(has_command ? command.time_ms() : 0)};
}

// The timeline of a backup file or a data directory. Entries after the saved state can always be replayed. Earlier
// entries can be replayed only if the log has the cluster's whole past, which is the case if a replay from an empty
// state arrives at the saved state's hash.
class SavedTimeline final : public Timeline {
 public:
  SavedTimeline(const Context& context, std::unique_ptr<SavedLog> saved)
      : Timeline(context), saved_(std::move(saved)) {}

  CommandResult Open() {
    Describe(TempDirLine(context().TempDir(), context().terminal));
    ASSIGN_OR_RETURN(loaded_, Load());
    return {};
  }

  std::expected<std::string, std::string> Select(const Point& point) override {
    const std::string range = extent_.log_begin == extent_.log_end
                                  ? "no log entries"
                                  : "entries " + std::to_string(extent_.log_begin.value()) + " to " +
                                        std::to_string(extent_.log_end.value() - 1);
    if (point.target.index >= std::max(extent_.log_end, extent_.state_end)) {
      return std::unexpected(point.Text() + " is after the end of the backup, which has " + range);
    }
    if (point.flag.empty() && !extent_.why_cut_short.empty()) {
      return std::unexpected(extent_.why_cut_short + ": the backup may be cut short. `verify --db` checks it");
    }
    std::string from = "    From: " + context().source.url + ", " + range + "\n";
    if (context().is_quiet) Describe(std::exchange(from, {}));
    return point.target.time ? from + "    " + (point.flag.empty() ? "Up to" : point.flag) + ": " + point.Text() + "\n"
                             : from;
  }

  CommandResult CheckHasState(const Point& point) override {
    ASSIGN_OR_RETURN(const bool is_early, IsBeforeState(point));
    if (!is_early) return {};
    ASSIGN_OR_RETURN(const bool is_whole_past, IsWholePast());
    if (is_whole_past) return {};
    ASSIGN_OR_RETURN(const WallMillis state_time, StateTime());
    if (point.target.time && state_time == WallMillis()) {
      return std::unexpected("the backup's log has no times; give " + (point.flag.empty() ? "--to-index" : point.flag) +
                             " the index of its state, " + std::to_string(extent_.state_end.value() - 1));
    }
    return std::unexpected("the backup has no state at " + point.Text() + ": its log lacks the cluster's first " +
                           "writes, so it can be replayed only from its state at " +
                           PointText(LogIndex(extent_.state_end.value() - 1), state_time) +
                           ". Use an archive, or an older backup");
  }

  TempStateOrError Replay(const Point& base, const Point& until, const Observer& observer) override {
    ASSIGN_OR_RETURN(bool starts_empty, IsBeforeState(base));
    if (starts_empty) {
      ASSIGN_OR_RETURN(starts_empty, IsWholePast());
    }
    ASSIGN_OR_RETURN(auto state, starts_empty ? NewState() : loaded_ != nullptr ? std::move(loaded_) : Load());
    RETURN_IF_ERROR(ApplyLog(*state, starts_empty ? extent_.log_begin : extent_.state_end, until, observer));
    return state;
  }

  std::expected<bool, std::string> Continue(restore::TempState& state, const Point& until) override {
    // A backup's state does not know its log time, so a point before that state is found in the log.
    ASSIGN_OR_RETURN(const bool is_before_saved, IsBeforeState(until));
    const LogIndex end = EndOf(state.scratch().machine().last_applied());
    if (until.IsBefore(state.replayed()) || (is_before_saved && end >= extent_.state_end)) return false;
    RETURN_IF_ERROR(ApplyLog(state, end, until, {}));
    return true;
  }

  Provenance ProvenanceOf(const restore::Replayed& replayed) const override {
    Provenance provenance{{}, replayed.seq, replayed.seq, {}};
    provenance.parent.set_cluster_id(extent_.cluster.value());
    if (!extent_.defect.empty()) provenance.defect = extent_.defect + ". Use another backup; `verify --db` checks it";
    return provenance;
  }

  std::string Text(const restore::Replayed& replayed) const override {
    return "Reached: " + PointText(replayed.index, replayed.time) + "\n";
  }

  nlohmann::ordered_json Json(const restore::Replayed& replayed) const override {
    return {{"url", context().source.url},
            {"reached", PointJson(replayed.index, replayed.time)},
            {"seq", replayed.seq},
            {"state_hash", StateHashText(replayed.state_hash)}};
  }

 private:
  [[nodiscard]] TempStateOrError NewState() const {
    auto state =
        restore::TempState::Create(context().backends.scratch, context().TempDir(), WarningsTo(context().terminal));
    if (!state) return std::unexpected(Explain(state.error()));
    return *std::move(state);
  }

  [[nodiscard]] TempStateOrError Load() {
    ASSIGN_OR_RETURN(auto state, NewState());
    ASSIGN_OR_RETURN(extent_, saved_->Load(*state));
    return state;
  }

  [[nodiscard]] std::expected<bool, std::string> IsBeforeState(const Point& point) {
    if (!point.target.time) return point.target.index && point.target.index->Next() < extent_.state_end;
    ASSIGN_OR_RETURN(const WallMillis state_time, StateTime());
    return state_time == WallMillis() || *point.target.time < state_time;
  }

  // Returns the log time from which the saved state was valid, or 0 if the log has no times.
  [[nodiscard]] std::expected<WallMillis, std::string> StateTime() {
    if (state_time_) return *state_time_;
    ASSIGN_OR_RETURN(const restore::EntryReader entries, saved_->Entries(extent_));
    WallMillis time;
    while (true) {
      auto entry = entries();
      if (!entry) return std::unexpected(entry.error().detail);
      if (!*entry || ((*entry)->id.index >= extent_.state_end && time != WallMillis()))
        return state_time_.emplace(time);
      time = std::max(time, Timed(**std::move(entry)).time);
    }
  }

  [[nodiscard]] std::expected<bool, std::string> IsWholePast() {
    if (is_whole_past_) return *is_whole_past_;
    ASSIGN_OR_RETURN(const auto state, NewState());
    if (extent_.log_begin < extent_.state_end) {
      RETURN_IF_ERROR(ApplyLog(*state, extent_.log_begin, {{.index = extent_.state_end.Prev()}}, {}));
    }
    return is_whole_past_.emplace(state->scratch().machine().state_hash() == extent_.state_hash);
  }

  CommandResult ApplyLog(restore::TempState& state, LogIndex begin, const Point& until, const Observer& observer) {
    ASSIGN_OR_RETURN(const restore::EntryReader entries, saved_->Entries(extent_));
    if (observer.on_base) observer.on_base(*state.Snapshot());
    io::Result<std::optional<Entry>> next = entries();
    for (; next && *next && (*next)->id.index < begin; next = entries()) {
      if (!observer.on_unreplayable) continue;
      if (const archive::TimedEntry timed = Timed(**next); !until.IsBefore(timed)) observer.on_unreplayable(timed);
    }
    restore::LogSource source([&] { return next && *next ? std::exchange(next, entries()) : next; });
    const std::uint64_t count = extent_.log_end.value() - std::min(begin, extent_.log_end).value();
    const auto replayed = ReplayWithProgress(state, source, until.target, count,
                                             DescribingIfSlow({.on_applied = observer.on_applied}), context().terminal);
    return replayed ? CommandResult() : std::unexpected(Explain(replayed.error()));
  }

  const std::unique_ptr<SavedLog> saved_;
  SavedLog::Extent extent_;
  std::unique_ptr<restore::TempState> loaded_;  // the saved state, kept for the first replay from it
  // These two results are computed on demand and cached, because each takes a pass over the log.
  std::optional<WallMillis> state_time_;
  std::optional<bool> is_whole_past_;
};

}  // namespace

std::expected<std::unique_ptr<Timeline>, std::string> OpenSavedTimeline(const Timeline::Context& context,
                                                                        SourceOptions::Kind kind) {
  ASSIGN_OR_RETURN(auto saved,
                   kind == SourceOptions::Kind::kFile ? OpenSavedFile(context) : OpenSavedDirectory(context));
  // The state is loaded now, when the target directory of a restore may not exist yet. Then use the default location.
  Timeline::Context own = context;
  if (!context.terminal.files.MayCreateIn(own.temp_dir).value_or(false)) own.temp_dir = context.terminal.temp_dir;
  auto timeline = std::make_unique<SavedTimeline>(own, std::move(saved));
  RETURN_IF_ERROR(timeline->Open());
  return timeline;
}

}  // namespace metasrv::ctl
