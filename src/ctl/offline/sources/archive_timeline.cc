#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "archive/lineage.h"
#include "archive/log_reader.h"
#include "common/escape.h"
#include "common/result.h"
#include "ctl/offline/sources/ancestors.h"
#include "ctl/offline/sources/clock_check.h"
#include "ctl/offline/sources/replaying.h"
#include "ctl/offline/sources/selection.h"
#include "ctl/offline/sources/timeline.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "ctl/offline/terminal/backup_texts.h"
#include "ctl/offline/terminal/progress.h"

namespace metasrv::ctl {

namespace {

class ArchiveTimeline final : public Timeline {
 public:
  ArchiveTimeline(const Context& context, std::optional<std::uint32_t> tag, std::unique_ptr<OpenArchive> opened)
      : Timeline(context), tag_(tag), archive_(std::move(opened)) {}

  CommandResult CatchUp() override {
    const LogIndex index = source().last_entry;
    const auto ends = FindIntervals(archive_->catalog(), {.history = tag_, .cluster = source().cluster});
    if (ends.empty() || ends.back()->history().cluster != source().cluster || ends.back()->to.index >= index) return {};
    ASSIGN_OR_RETURN(const bool has_it, archive_->AwaitEntry(ends.back()->history(), index));
    if (!has_it)
      context().terminal.err
          << "WARN: the archive lacks the cluster's newest entries; this command does not see them\n";
    return archive_->List(source().url);
  }

  std::expected<std::string, std::string> Select(const Point& point) override {
    point_ = point;
    point_.target.history = tag_;
    point_.target.cluster = source().cluster;
    if (!source().ignore_store_clock) RETURN_IF_ERROR(CheckClock(archive_->catalog(), point_));
    const auto ends_before = [&](const archive::Interval* interval) { return interval->to.time < point.target.time; };
    const bool is_after_end = !point.flag.empty() && point.target.time && std::ranges::all_of(Intervals(), ends_before);
    if (is_after_end) point_.target.time.reset();
    ASSIGN_OR_RETURN(interval_, SelectInterval(archive_->catalog(), point_));
    RETURN_IF_ERROR(archive_->CheckKey(interval_->history()));
    // `history`, `diff`, `get --at` and `undo` read across restores and changes of the encryption key.
    const bool follows_cluster = !point.flag.empty() && !tag_;
    auto parts = follows_cluster ? LineageUpTo(*archive_, *interval_) : std::vector{*interval_};
    if (!parts) return std::unexpected("cannot list the archive: " + parts.error().detail);
    parts_ = *std::move(parts);
    return (point.flag.empty() ? RestoreLines() : InquiryLines(point, is_after_end)) +
           (source().ignore_store_clock ? "" : ClockWarning(history(), point));
  }

  std::expected<std::string, std::string> SelectUpToPresent(const Point& point) override {
    ASSIGN_OR_RETURN(std::string lines, Select(point));
    if (!source().cluster || tag_ || interval_->history().cluster == source().cluster) return lines;
    const auto holds_point = [&point](const archive::Interval& part) {
      return !BasesFor(part, point.target).empty() && point.target.index <= part.to.index;
    };
    auto present = Select({{}, point.flag});
    const bool is_own = present && interval_->history().cluster == source().cluster;
    return is_own && std::ranges::any_of(parts_, holds_point) ? present : Select(point);
  }

  std::string GapsSince(const Point& since) const override {
    const archive::Mark& begin = parts_.front().from();
    const auto is_older = [&begin](const archive::Interval* other) { return other->from().time < begin.time; };
    const bool has_older = std::ranges::any_of(Intervals(), is_older);
    const Point base = since.JustBefore();
    std::string lines;
    if (BasesFor(parts_.front(), base.target).empty() && begin.seq > 0 && (has_older || !since.is_end())) {
      lines = "NOTE: this history begins at " + PointText(begin) +
              (has_older ? ". `backup status` lists older intervals, which --until or --history chooses\n" : "\n");
    }
    for (std::size_t part = PartAt(base) + 1; part < parts_.size(); ++part) {
      const archive::Mark& from = parts_[part].from();
      if (HasNoOwnWrites(archive_->catalog(), parts_[part].history().cluster, from)) continue;
      lines += "WARN: the archive lacks the writes between the restore of entry " +
               std::to_string(parts_[part - 1].to.index.value()) + " and " + PointText(from) + "\n";
    }
    return lines;
  }

  void OfferTarget(stores::NewContent& target) override { target_ = &target; }

  TempStateOrError Replay(const Point& base, const Point& until, const Observer& observer) override {
    if (target_ == nullptr) Describe(TempDirLine(context().TempDir(), context().terminal));
    const Observer describing = DescribingIfSlow(observer);
    for (std::size_t part = PartAt(base); part + 1 < parts_.size(); ++part)
      RETURN_IF_ERROR(ReplayPart(parts_[part], base, {.index = parts_[part].to.index}, describing));
    return ReplayPart(parts_.back(), base, until.target, describing);
  }

  std::expected<bool, std::string> Continue(restore::TempState& state, const Point& until) override {
    archive::FullBackup reached = BasesAt(parts_.back(), until).front();
    if (NameOf(reached) != last_base_ || until.IsBefore(state.replayed())) return false;
    const LogId last = state.scratch().machine().last_applied().value_or(LogId());
    reached.at.index = last.index;
    reached.at.term = last.term;
    const auto replayed = ContinuePlan(*archive_, PlanFrom(parts_.back(), reached, until.target), state);
    if (!replayed) return std::unexpected(WithRemedy(replayed.error(), name()));
    RETURN_IF_ERROR(CheckHashes(state.replayed()));
    return true;
  }

  // The entries after the newest full backup are replayed in any case, so the search ends there.
  std::expected<Point, std::string> SkipUntil(
      const Point& base, const std::function<bool(const archive::TimedEntry&)>& is_wanted) override {
    const LogIndex newest = parts_.back().fulls.back().at.index;
    for (std::size_t part = PartAt(base); part < parts_.size(); ++part) {
      const LogIndex end = part + 1 == parts_.size() ? newest : parts_[part].to.index;
      ASSIGN_OR_RETURN(const auto found,
                       Search(PlanFrom(parts_[part], BasesAt(parts_[part], base).front(), {.index = end}), is_wanted));
      if (found) return Point{{.index = found->Prev()}, base.flag};
    }
    return Point{{.index = newest}, base.flag};
  }

  // `seq_used` covers only the restored history, because the archive may already hold a history of the new cluster.
  Provenance ProvenanceOf(const restore::Replayed& replayed) const override {
    Provenance provenance{{}, history().seq_max, archive_->catalog().SeqMax(), {"--history", name()}};
    provenance.parent.set_cluster_id(history().id.cluster.value());
    provenance.parent.set_history(history().id.tag);
    // Whether this is the archive's end cannot be read from the flags, because the command that is printed for the
    // other machines names the same point explicitly.
    const auto is_later = [this](const archive::Interval* other) { return other->to.time > interval_->to.time; };
    const bool is_newest = std::ranges::none_of(IntervalsOf(archive_->catalog(), std::nullopt), is_later);
    provenance.parent.set_is_end(is_newest && replayed.index == interval_->to.index);
    return provenance;
  }

  std::string Text(const restore::Replayed& replayed) const override {
    return "History: " + name() + "\nReached: " + PointText(replayed.index, replayed.time) + "\n";
  }

  nlohmann::ordered_json Json(const restore::Replayed& replayed) const override {
    using Value = nlohmann::ordered_json;
    return {{"url", source().url},
            {"cluster", ClusterText(history().id.cluster)},
            {"history", name()},
            {"to_time", point_.target.time ? Value(TimeText(*point_.target.time)) : Value(nullptr)},
            {"reached", PointJson(replayed.index, replayed.time)},
            {"seq", replayed.seq},
            {"state_hash", StateHashText(replayed.state_hash)},
            {"hashes_compared", replayed.hashes_compared},
            {"hash_mismatches", replayed.mismatches}};
  }

 private:
  [[nodiscard]] const SourceOptions& source() const { return context().source; }
  [[nodiscard]] std::string name() const { return ShortName(interval_->history()); }
  [[nodiscard]] const archive::History& history() const {
    return *std::ranges::find(archive_->catalog().histories, interval_->history(), &archive::History::id);
  }
  [[nodiscard]] std::vector<const archive::Interval*> Intervals() const {
    return IntervalsOf(archive_->catalog(), tag_);
  }

  // Returns the last part that has a full backup at or before `point`, or else the first part.
  [[nodiscard]] std::size_t PartAt(const Point& point) const {
    std::size_t part = parts_.size() - 1;
    while (part > 0 && BasesFor(parts_[part], point.target).empty()) --part;
    return part;
  }

  // Returns the full backups at or before `point`, newest first, or else the oldest one.
  [[nodiscard]] static std::vector<archive::FullBackup> BasesAt(const archive::Interval& part, const Point& point) {
    std::vector<archive::FullBackup> bases = BasesFor(part, point.target);
    return bases.empty() ? std::vector{part.fulls.front()} : bases;
  }

  TempStateOrError ReplayPart(const archive::Interval& part, const Point& base, const archive::Target& until,
                              const Observer& observer) {
    const auto replay = [&](const archive::FullBackup& full) -> restore::TempStateResult {
      const archive::Plan plan = PlanFrom(part, full, until);
      Describe("    Full backup: " + PointText(full.at) + "; log objects: " + std::to_string(plan.logs.size()) + "\n");
      last_base_ = NameOf(full);
      if (target_ == nullptr) return ReplayPlan(*archive_, plan, context().TempDir(), observer);
      ASSIGN_OR_RETURN(auto state, restore::TempState::CreateIn(*target_, context().terminal.workers));
      return ReplayPlan(*archive_, plan, std::move(state), observer);
    };
    restore::TempStateResult state =
        restore::ReplayFromAny(BasesAt(part, base), replay, WarningsTo(context().terminal));
    if (!state) return std::unexpected(WithRemedy(state.error(), ShortName(part.history())));
    RETURN_IF_ERROR(CheckHashes((*state)->replayed()));
    return *std::move(state);
  }

  // Returns the first entry of the plan's log that `is_wanted`. Requires: the plan's target is an index.
  [[nodiscard]] std::expected<std::optional<LogIndex>, std::string> Search(
      const archive::Plan& plan, const std::function<bool(const archive::TimedEntry&)>& is_wanted) const {
    const LogIndex end = plan.target.index.value();
    archive::LogReader logs(archive_->bucket(), plan.logs, plan.base.at.index, plan.base.at.term);
    logs.Prefetch();
    Progress progress(context().terminal, "Searching: ", "entries");
    const auto done = [&progress, all = static_cast<double>(end.value() - plan.base.at.index.value())] {
      return std::optional(static_cast<double>(progress.lines()) / all);
    };
    while (true) {
      const auto loaded = logs.Next();
      if (!loaded) return std::unexpected(loaded.error().detail + ". Begin the range after that object");
      if (!*loaded) return std::nullopt;
      for (const archive::TimedEntry& entry : (*loaded)->content.entries) {
        if (entry.entry.id.index <= end && is_wanted(entry)) return entry.entry.id.index;
        progress.Advance(done);
      }
    }
  }

  [[nodiscard]] std::string RestoreLines() const {
    std::string lines = "    From: " + source().url + ", history " + name() + "\n    Up to: " + point_.Text() + "\n";
    if (!point_.is_end() || tag_) return lines;
    for (const archive::LeftBehind& other : FindUnrestorable(archive_->catalog(), *interval_)) {
      lines += "WARN: history " + ShortName(other.history) + " goes on to " + PointText(other.end) +
               ", but has no complete full backup or lacks log objects, so this restore omits its writes\n";
    }
    return lines;
  }

  [[nodiscard]] std::string InquiryLines(const Point& point, bool is_after_end) {
    Describe("    From: " + source().url + ", " + IntervalText(parts_.back()) + "\n");
    std::string lines = point.target.time ? "    " + point.flag + ": " + point.Text() + "\n" : "";
    if (is_after_end) lines += "NOTE: the archive ends before " + point.flag + "; later writes, if any, are missing\n";
    const auto is_outside = [this](const archive::Interval* other) {
      return std::ranges::none_of(parts_, [other](const archive::Interval& part) {
        return std::ranges::contains(part.fulls, other->fulls.front().tag, &archive::FullBackup::tag);
      });
    };
    if (interval_->history().cluster == source().cluster || std::ranges::none_of(Intervals(), is_outside)) return lines;
    return lines + "NOTE: this is history " + name() + ", one of " + std::to_string(Intervals().size()) +
           " intervals, which `backup status` lists; choose another with " + point.flag + " or --history\n";
  }

  [[nodiscard]] std::string WithRemedy(const restore::Failure& failure, const std::string& history_name) const {
    if (!failure.IsSourceLost()) return Explain(failure);
    if (failure.part == restore::Failure::Part::kBase) {
      return "history " + history_name +
             " has no good full backup before this point. `backup verify` shows what can be restored";
    }
    return failure.error.detail + ". The replay is good up to " +
           PointText(failure.last_good_index, failure.last_good_time) + ": get that with --history " + history_name +
           " " + (point_.flag.empty() ? "--to-index" : point_.flag) + " " +
           std::to_string(failure.last_good_index.value()) +
           ". `backup verify` shows whether a later full backup can be restored";
  }

  [[nodiscard]] CommandResult CheckHashes(const restore::Replayed& replayed) const {
    for (const std::string& object : replayed.mismatches) {
      context().terminal.err << "WARN: '" << Printable(object)
                             << "' records another state hash than the replay has there" << std::endl;
    }
    if (replayed.has_last_hash_matched || source().ignore_state_hash) return {};
    return std::unexpected(
        "the replay does not arrive at the last recorded state hash, so its state may not be the one that the cluster "
        "had. Choose a point before the first object named above, or accept this state with --ignore-state-hash");
  }

  const std::optional<std::uint32_t> tag_;  // the history that --history selects
  const std::unique_ptr<OpenArchive> archive_;
  Point point_;                                  // the point that Select() has chosen
  const archive::Interval* interval_ = nullptr;  // holds `point_`; points into the archive's catalog
  std::vector<archive::Interval> parts_;         // what a replay reads, oldest first; the last one has `interval_`
  std::string last_base_;                        // the name of the full backup from which the last replay began
  stores::NewContent* target_ = nullptr;
};

}  // namespace

std::expected<std::unique_ptr<Timeline>, std::string> OpenArchiveTimeline(const Timeline::Context& context) {
  const SourceOptions& source = context.source;
  ASSIGN_OR_RETURN(auto opened, OpenArchive::Open(source, context.backends, context.terminal));
  ASSIGN_OR_RETURN(const auto tag, HistoryOf(source, opened->catalog()));
  return std::make_unique<ArchiveTimeline>(context, tag, std::move(opened));
}

}  // namespace metasrv::ctl
