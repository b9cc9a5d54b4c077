#include "ctl/offline/history/undo_plan.h"

#include <algorithm>
#include <utility>

#include "common/result.h"
#include "ctl/offline/history/planner.h"

namespace metasrv::ctl {
namespace {

// The replay for one entry begins at least this many entries earlier, so that it rarely begins within the statement.
constexpr std::uint64_t kEntriesBeforeIndex = 10'000;
constexpr std::size_t kCutStatementsNamedMax = 10;

// One replay, which plans the undo of a selection.
class PlanningReplay {
 public:
  PlanningReplay(UndoSelection selection, const UndoPlan::Limits& limits)
      : selection_(std::move(selection)),
        now_(limits.now),
        statements_(selection_.filter.query),
        planner_(selection_, names_, limits) {}

  CommandResult Run(Timeline& timeline, const Point& base) {
    const auto on_base = [this](const sm::Reader& state) {
      names_ = Names::Of(state);
      statements_.OnBase(state);
    };
    const auto on_unreplayable = [this](const archive::TimedEntry& entry) {
      const bool is_query = !selection_.single && !selection_.filter.query.empty();
      has_missed_query_ |= is_query && selection_.Spans(entry) && selection_.HasOrigin(entry, nullptr);
    };
    ASSIGN_OR_RETURN(
        state_,
        timeline.Replay(base, {}, {on_base, std::bind_front(&PlanningReplay::OnApplied, this), on_unreplayable}));
    statements_.Finish(now_);
    if (!selection_.single) statement_ = statements_.wanted();
    return {};
  }

  // Returns the statement that INDEX or --query names, or null.
  [[nodiscard]] const Statement* statement() const { return statement_.get(); }
  [[nodiscard]] const std::vector<LogIndex>& selected() const { return planner_.selected(); }

  Refusable<ReplayedPlan> Finish() && {
    ASSIGN_OR_RETURN(UndoPlan plan, std::move(planner_).Finish(*state_->Snapshot(), statement()));
    if (has_missed_query_) plan.doubt = {Statement::Doubt::Kind::kBeforeBase};
    std::size_t named = 0;
    for (const auto& [first, part] : parts_) {
      const std::size_t all = part.statement->entries.size();
      if (part.entries == all || ++named > kCutStatementsNamedMax) continue;
      plan.warnings["entry " + std::to_string(first.value())] = "the range takes only " + std::to_string(part.entries) +
                                                                " of the " + std::to_string(all) +
                                                                " entries of its statement";
    }
    return ReplayedPlan{std::move(plan), std::move(state_)};
  }

 private:
  // What a range has selected of one statement.
  struct Part {
    StatementRef statement;
    std::size_t entries = 0;
  };

  void OnApplied(const archive::TimedEntry& entry, const sm::Applied& applied) {
    FollowNames(applied, names_);
    const StatementRef statement = statements_.Add(entry, applied);
    const bool is_named = applied.id.index == selection_.single;
    if (is_named) statement_ = statement;
    const bool is_in_range =
        selection_.single ? is_named || (statement != nullptr && statement == statement_) : selection_.Spans(entry);
    const bool is_selected = is_in_range && selection_.HasOrigin(entry, statement.get());
    if (is_selected && statement != nullptr && !selection_.single && selection_.filter.query.empty())
      ++parts_.try_emplace(statement->entries.front(), statement).first->second.entries;
    planner_.Add(entry, applied, is_selected);
  }

  const UndoSelection selection_;
  const WallMillis now_;
  Names names_;
  StatementFinder statements_;
  Planner planner_;
  StatementRef statement_;
  bool has_missed_query_ = false;   // An entry with the query id precedes the state of a backup.
  std::map<LogIndex, Part> parts_;  // by the statement's first entry
  std::unique_ptr<restore::TempState> state_;
};

Refusable<ReplayedPlan> PlanQuery(Timeline& timeline, const UndoSelection& selection, const UndoPlan::Limits& limits);

// A replay learns of the statement's other entries only on its way, so it is repeated if one of them comes first.
Refusable<ReplayedPlan> PlanStatement(Timeline& timeline, UndoSelection selection, const UndoPlan::Limits& limits) {
  const std::uint64_t index = selection.single.value().value();
  Point base{{.index = LogIndex(index - std::min(index, kEntriesBeforeIndex + 1))}, selection.first.flag};
  while (true) {
    PlanningReplay replay(selection, limits);
    RETURN_IF_ERROR(replay.Run(timeline, base));
    const Statement* const statement = replay.statement();
    if (statement == nullptr || replay.selected().empty()) return std::move(replay).Finish();
    if (statement->has_origin_id) {
      selection.filter.query = statement->query_id;
      selection = {.filter = selection.filter, .name = selection.name};
      break;
    }
    const bool is_cut = statement->doubt && statement->doubt->kind == Statement::Doubt::Kind::kBeforeBase;
    if (is_cut && base.target.index != LogIndex()) {
      base.target.index = LogIndex();
    } else if (statement->entries.front() != selection.single) {
      selection.single = statement->entries.front();
    } else {
      return std::move(replay).Finish();
    }
  }
  return PlanQuery(timeline, selection, limits);
}

Refusable<ReplayedPlan> PlanQuery(Timeline& timeline, const UndoSelection& selection, const UndoPlan::Limits& limits) {
  Point base = selection.first.JustBefore();
  if (!selection.first.target.index) {
    const auto mentions_query = [&selection](const archive::TimedEntry& entry) {
      return selection.Spans(entry) && selection.MentionsQuery(entry);
    };
    ASSIGN_OR_RETURN(base, timeline.SkipUntil(base, mentions_query));
  }
  UndoSelection by_index = selection;
  {
    PlanningReplay replay(selection, limits);
    RETURN_IF_ERROR(replay.Run(timeline, base));
    // The id in a lock's record may reach its statement only when the lock is released.
    const Statement* const statement = replay.statement();
    if (statement == nullptr || statement->has_origin_id || replay.selected() == statement->entries)
      return std::move(replay).Finish();
    by_index.single = statement->entries.front();
  }
  by_index.filter.query.clear();
  return PlanStatement(timeline, std::move(by_index), limits);
}

}  // namespace

bool KeyUndo::IsRewrite() const { return IsSameContent(old.get(), written.get()); }

KeyUndo::Status KeyUndo::StatusIn(const meta::SeqV* live, WallMillis now) const {
  if (IsSameValue(live, Visible(old, now))) return Status::kReverted;
  if (fence_seq && live != nullptr && live->seq() != *fence_seq) return Status::kConflict;
  return IsSameValue(live, Visible(written, now)) && !is_interleaved ? Status::kPending : Status::kConflict;
}

std::uint64_t PlanBytesMax(const io::SystemMemory& memory) {
  const std::uint64_t bytes = memory.limit ? memory.limit->bytes : memory.ram_bytes;
  return bytes == 0 ? UINT64_MAX : bytes / 2;
}

Refusable<ReplayedPlan> PlanUndo(Timeline& timeline, const UndoSelection& selection, const UndoPlan::Limits& limits) {
  if (selection.first.target.index == LogIndex()) {
    return std::unexpected(
        Refusal(Refusal::kNoChange, "entry 0 forms the cluster and changes no key; `history` lists those that do."));
  }
  const Point base = selection.first.JustBefore();
  if (!selection.first.is_end()) RETURN_IF_ERROR(timeline.CheckHasState(base));
  if (selection.single) return PlanStatement(timeline, selection, limits);
  if (!selection.filter.query.empty()) return PlanQuery(timeline, selection, limits);
  PlanningReplay replay(selection, limits);
  RETURN_IF_ERROR(replay.Run(timeline, base));
  return std::move(replay).Finish();
}

}  // namespace metasrv::ctl
