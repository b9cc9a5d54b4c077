#include "ctl/offline/history/undo_adviser.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "common/escape.h"
#include "common/remedy.h"
#include "common/result.h"
#include "ctl/offline/catalog/consistency.h"
#include "ctl/offline/history/checked_undo.h"
#include "ctl/offline/history/rewind.h"
#include "sm/read.h"

namespace metasrv::ctl {
namespace {

// `history` streams, so it spends only this much memory on its advice.
constexpr std::uint64_t kAdvisedBytesMax = std::uint64_t{256} << 20U;
constexpr std::size_t kSeenQueryBits = std::size_t{1} << 26U;

// The end of a replay, in the place of the running cluster. `history` needs no cluster, and never writes.
class ReplayedCluster final : public LiveCluster {
 public:
  ReplayedCluster(const restore::TempState& state, WallMillis now) : state_(state.Snapshot()), now_(now) {}

  std::expected<meta::ClusterStatus, std::string> Status() override { return meta::ClusterStatus(); }

  CommandResult Read(std::vector<std::string> keys, const OnItem& on_item) override {
    for (std::string& key : keys) {
      meta::StreamItem item;
      if (auto record = sm::GetRecord(*state_, key, now_)) *item.mutable_value() = *std::move(record);
      item.set_key(std::move(key));
      RETURN_IF_ERROR(on_item(item));
    }
    return {};
  }

  CommandResult List(const std::string& prefix, const OnItem& on_item) override {
    sm::PrefixScan scan(*state_, prefix, now_);
    while (const auto item = scan.Next()) RETURN_IF_ERROR(on_item(*item));
    return {};
  }

  std::expected<meta::TxnReply, std::string> Transact(const meta::TxnRequest& /*request*/,
                                                      const std::string& /*query_id*/) override {
    return std::unexpected("the past cannot be written");
  }

 private:
  const std::shared_ptr<const sm::Reader> state_;
  const WallMillis now_;
};

}  // namespace

UndoAdviser::UndoAdviser(const HistoryCommand& command, const Names& names, const Terminal& terminal)
    : command_(command),
      names_(names),
      terminal_(terminal),
      limits_{terminal.clock.WallNow(), std::min(kAdvisedBytesMax, PlanBytesMax(terminal.memory))} {}

void UndoAdviser::AddListed(const Meaning& meaning, const std::optional<ObjectName>& object) {
  using enum Meaning::Action;
  if (meaning.action == kNone) return;
  const bool is_insert = meaning.action == kInsert || meaning.action == kAddFile;
  const Interest interest = is_insert                    ? Interest::kInsert
                            : meaning.action == kCompact ? Interest::kCompaction
                                                         : Interest::kOther;
  entry_interest_ = std::max(entry_interest_, interest);
  if (object) entry_objects_.insert(*object);
}

void UndoAdviser::OnApplied(const archive::TimedEntry& entry, const sm::Applied& applied,
                            const StatementRef& statement) {
  const Interest interest = statement == nullptr ? Interest::kNone : entry_interest_;
  const bool is_query_seen = statement != nullptr && statement->has_origin_id && MarkSeen(statement->query_id);
  if (interest != Interest::kNone && statement != chosen_) {
    inserts_ += interest == Interest::kInsert ? 1 : 0;
    if (interest >= interest_) {
      chosen_ = statement;
      objects_.clear();
      has_missed_query_ = is_query_seen;
      selection_ = UndoSelection::OfStatement(*statement);
      if (!command_.until) planner_.emplace(selection_, names_, limits_);
    }
  }
  const bool is_chosen = statement != nullptr && statement == chosen_;
  if (is_chosen) {
    interest_ = std::max(interest_, interest);
    objects_.merge(entry_objects_);
  }
  if (planner_) planner_->Add(entry, applied, is_chosen);
  entry_interest_ = Interest::kNone;
  entry_objects_.clear();
}

bool UndoAdviser::MarkSeen(const std::string& query_id) {
  seen_queries_.resize(kSeenQueryBits);
  const std::size_t bit = std::hash<std::string>()(query_id) % kSeenQueryBits;
  const bool was_seen = seen_queries_[bit];
  seen_queries_[bit] = true;
  return was_seen;
}

std::string UndoAdviser::Advise(Timeline& timeline, const restore::TempState& state) {
  if (chosen_ == nullptr || (interest_ == Interest::kInsert && inserts_ > 1)) return "";
  const auto command = PlanCommand(timeline, state);
  if (command) return *command;
  const Refusal& refusal = command.error();
  if (refusal.reason == Refusal::kNoChange) return "";
  if (refusal.reason == Refusal::kTooLarge)
    return "NOTE: " + selection_.name + " is too large for `history` to plan its undo\n";
  return (refusal.reason.empty() ? "WARN: cannot plan the undo of " + selection_.name + ": " : "NOTE: ") +
         refusal.text + "\n";
}

Refusable<std::string> UndoAdviser::PlanCommand(Timeline& timeline, const restore::TempState& state) {
  const bool is_cut = chosen_->doubt && chosen_->doubt->kind == Statement::Doubt::Kind::kBeforeBase;
  ReplayedPlan own;
  if (planner_ && planner_->selected() == chosen_->entries && !has_missed_query_ && !is_cut) {
    ASSIGN_OR_RETURN(own.plan, std::move(*planner_).Finish(*state.Snapshot(), chosen_.get()));
  } else {
    planner_.reset();
    if (command_.until) RETURN_IF_ERROR(timeline.SelectUpToPresent({{.index = chosen_->entries.front()}, "--until"}));
    ASSIGN_OR_RETURN(own, PlanUndo(timeline, selection_, limits_));
  }
  const std::optional<ObjectName> other = FindOtherObject(own.plan);
  ReplayedCluster present(own.state != nullptr ? *own.state : state, limits_.now);
  CheckedUndo undo(std::move(own.plan), present, terminal_);
  Refusable<> checked = undo.Check();
  if (checked && undo.writes().all().empty()) return "";
  if (checked && other) {
    checked = std::unexpected(Refusal(Refusal::kAmbiguous, "the statement of " + selection_.name +
                                                               " has also changed " + Printable(other->Text()) + "."));
    undo.AdviseOldRows(command_.object, checked.error());
  }
  if (!checked) {
    AdviseRewind(timeline, present, limits_, terminal_, checked.error());
    return std::unexpected(std::move(checked).error());
  }
  const std::string entry = std::to_string(chosen_->entries.front().value());
  const std::string arguments = chosen_->has_origin_id ? "--query " + Printable(ShellWord(chosen_->query_id)) : entry;
  return "To revert entry " + entry + " with its statement, run `databend-metactl undo " + arguments +
         (undo.needs_steps() ? " --in-steps" : "") + "`.\n";
}

// A renaming writes the keys of two names, and the drop of a role the owners of its objects.
std::optional<ObjectName> UndoAdviser::FindOtherObject(const UndoPlan& plan) const {
  if (objects_.empty()) return std::nullopt;
  const bool is_about_role = std::ranges::contains(objects_, kRoleKind, &ObjectName::kind);
  for (const auto& [key, undo] : plan.keys) {
    if (undo.IsRewrite() || !undo.object || objects_.contains(*undo.object) || IsNamingKey(key)) continue;
    if (is_about_role && KeySpaceOf(key)->role == KeySpace::Role::kOwnership) continue;
    return undo.object;
  }
  return std::nullopt;
}

}  // namespace metasrv::ctl
