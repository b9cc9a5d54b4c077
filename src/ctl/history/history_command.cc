#include <algorithm>
#include <optional>
#include <utility>

#include "common/escape.h"
#include "common/result.h"
#include "ctl/history/changes.h"
#include "ctl/history/commands.h"
#include "ctl/history/databend_rules.h"
#include "ctl/history/report.h"
#include "ctl/sources/timeline.h"
#include "ctl/values/details.h"

namespace metasrv::ctl {
namespace {

// A dropped column counts, although its table's record stays.
bool IsDeletion(const KeyChange& change) {
  if (change.before == nullptr || change.after == nullptr) return change.after == nullptr;
  return std::ranges::any_of(
      ChangedFields(change.key, change.before->data(), change.after->data()),
      [](const FieldChange& field) { return field.name.starts_with("schema.") && !field.after; });
}

class HistoryPrinter {
 public:
  HistoryPrinter(const HistoryCommand& command, Point since, const Terminal& terminal)
      : command_(command),
        keys_{command.key.value_or(command.prefix), !command.key},
        since_(std::move(since)),
        report_(command.json, command.source.show_secrets, terminal, command.is_brief) {}

  void OnBase(const sm::Reader& state) { names_ = Names::Of(state); }

  void OnApplied(const archive::TimedEntry& entry, const sm::Applied& applied) {
    FollowNames(applied, names_);
    if (since_.IsAfter(entry)) return;
    VisitChanges(applied, keys_, [&](const KeyChange& change) {
      if (!command_.object.is_empty() && !SelectedObject(command_.object, change, names_)) return;
      const bool is_expiry = IsExpiry(change, entry.time);
      if (command_.only_deletions && (is_expiry || !IsDeletion(change))) return;
      const auto* before = change.before.get();
      const auto* after = change.after.get();
      const EntryStamp without_origin{entry.entry.id.index, entry.time, std::nullopt};
      report_.Add({is_expiry ? "expire" : ChangeKind(before, after), change.key, names_.ObjectOf(change.key), before,
                   after, is_expiry ? &without_origin : &StampOf(entry)});
      if (!is_expiry && !IsSameValue(before, after) && IsRevertible(change.key, before, after))
        last_revertible_ = StampOf(entry);
    });
  }

  // Prints the writes that an entry requests. Their outcome is unknown, because the entry precedes the backup's state.
  void OnUnreplayable(const archive::TimedEntry& entry) {
    if (since_.IsAfter(entry)) return;
    has_unreplayable_ = true;
    const auto add = [&](const KeyFilter& target, bool is_delete, const std::string* value) {
      meta::SeqV record;
      if (value != nullptr) record.set_data(*value);
      if (command_.only_deletions && !is_delete) return;
      if (!command_.object.is_empty() && !command_.object.Select(target.text, &record, names_)) return;
      report_.Add({is_delete ? "delete?" : "put?", target.text, names_.ObjectOf(target.text), nullptr,
                   value != nullptr ? &record : nullptr, &StampOf(entry), target.is_prefix});
    };
    VisitRequestedWrites(CommandIn(entry.entry), keys_, add);
  }

  void Summarize(std::ostream& err) const {
    if (has_unreplayable_) {
      err << "NOTE: `put?` and `delete?` are requests from before the backup's state; their outcomes and old values "
             "are unknown. An archive has them\n";
    }
    if (report_.rows() == 0 && !command_.object.is_empty()) {
      err << "NOTE: no such change of " << Printable(command_.object.Text())
          << " is in this range. A name counts as it was at the time, and with its case\n";
    }
    if (last_revertible_) {
      err << "To revert entry " << last_revertible_->index.value() << " with its statement, run `databend-metactl "
          << last_revertible_->UndoArguments() << "`.\n";
    }
    err << "Changes: " << report_.rows() << std::endl;
  }

 private:
  // Caches the stamp, so that an entry's command is parsed only once, however many keys it has changed.
  const EntryStamp& StampOf(const archive::TimedEntry& entry) {
    if (!stamp_ || stamp_->index != entry.entry.id.index) stamp_ = EntryStamp::Of(entry);
    return *stamp_;
  }

  const HistoryCommand& command_;
  const KeyFilter keys_;
  const Point since_;
  ChangeReport report_;
  Names names_;
  std::optional<EntryStamp> stamp_;
  std::optional<EntryStamp> last_revertible_;
  bool has_unreplayable_ = false;
};

}  // namespace

CommandResult Execute(const HistoryCommand& command, const Backends& backends, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto since, Point::Parse(command.since, "--since", terminal));
  ASSIGN_OR_RETURN(const auto until, Point::Parse(command.until, "--until", terminal));
  if (until.IsBefore(since)) return std::unexpected("--since is after --until; exchange them");
  ASSIGN_OR_RETURN(const auto timeline, Timeline::Open({command.source.from, backends, terminal}));
  if (!command.until) RETURN_IF_ERROR(timeline->CatchUp());
  if (since.target.time) terminal.err << "    --since: " << since.Text() << std::endl;
  RETURN_IF_ERROR(timeline->Announce(until));
  HistoryPrinter printer(command, since, terminal);
  RETURN_IF_ERROR(timeline->Replay(since.JustBefore(), until,
                                   {.on_base = std::bind_front(&HistoryPrinter::OnBase, &printer),
                                    .on_applied = std::bind_front(&HistoryPrinter::OnApplied, &printer),
                                    .on_unreplayable = std::bind_front(&HistoryPrinter::OnUnreplayable, &printer)}));
  terminal.out.flush();
  printer.Summarize(terminal.err);
  return {};
}

}  // namespace metasrv::ctl
