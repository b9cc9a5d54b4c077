#include <algorithm>
#include <optional>
#include <utility>

#include "common/escape.h"
#include "common/result.h"
#include "ctl/history/changes.h"
#include "ctl/history/commands.h"
#include "ctl/history/databend_rules.h"
#include "ctl/history/report.h"
#include "ctl/history/requested_bindings.h"
#include "ctl/sources/timeline.h"
#include "ctl/values/details.h"

namespace metasrv::ctl {
namespace {

// A dropped column counts, although its table's record stays. So does a change that cannot be decoded.
bool MayBeDeletion(const KeyChange& change) {
  if (change.before == nullptr || change.after == nullptr) return change.after == nullptr;
  const auto fields = ChangedFields(change.key, change.before->data(), change.after->data());
  return !fields || std::ranges::any_of(*fields, [](const FieldChange& field) {
    // A schema changes as a whole only if its columns cannot be decoded.
    return field.name == "schema" || (field.name.starts_with("schema.") && !field.after);
  });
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
    VisitTracedChanges(applied, entry.time, keys_, [&](const KeyChange& change) { AddChange(entry, change); });
  }

  // Prints the writes that an entry requests. Their outcome is unknown, because the entry precedes the backup's state.
  void OnUnreplayable(const archive::TimedEntry& entry) {
    const pb::Command command = CommandIn(entry.entry);
    requested_bindings_.Add(command);
    if (since_.IsAfter(entry)) return;
    has_unreplayable_ = true;
    VisitRequestedWrites(command, {}, [&](const KeyFilter& target, bool is_delete, const std::string* value) {
      AddRequest(entry, target, is_delete, value, nullptr);
      if (!is_delete) return;
      requested_bindings_.VisitTargets(target, [&](const KeyFilter& bound, const EndedOwner& owner) {
        AddRequest(entry, bound, true, nullptr, &owner);
      });
    });
  }

  void Summarize(std::ostream& err) const {
    if (has_unreplayable_) {
      err << "NOTE: `put?` and `delete?` are requests from before the backup's state; their outcomes and old values "
             "are unknown, and so are the targets that were bound to an owner before the log begins. An archive has "
             "them\n";
    }
    report_.NoteSkippedLinks();
    if (unknown_keys_ > 0) {
      err << "NOTE: changes of keys of an unknown kind belong to no known object, and are left out (" << unknown_keys_
          << "); --prefix " << kDatabendPrefix << " without a name lists them\n";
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
  void AddChange(const archive::TimedEntry& entry, const KeyChange& change) {
    std::optional<std::string> undecided_by;
    if (!command_.object.is_empty() && !SelectedObject(command_.object, change, names_)) {
      undecided_by = UndecidedBy(command_.object, change, names_);
      if (IsInUnknownKeySpace(change.key)) ++unknown_keys_;
      if (!undecided_by) return;
    }
    const bool is_expiry = IsExpiry(change, entry.time);
    if (command_.only_deletions && (is_expiry || !MayBeDeletion(change))) return;
    if (keys_.HidesLink(change.key)) return report_.SkipLink();
    const auto* before = change.before.get();
    const auto* after = change.after.get();
    const bool is_by_client = IsClientWrite(change, entry.time);
    const EntryStamp without_origin{entry.entry.id.index, entry.time, std::nullopt};
    report_.Add({.kind = is_expiry ? "expire" : ChangeKind(before, after),
                 .key = change.key,
                 .object = names_.ObjectOf(change.key),
                 .before = before,
                 .after = after,
                 .entry = is_by_client ? &StampOf(entry) : &without_origin,
                 .taken_by = change.taken_by,
                 .undecided_by = std::move(undecided_by)});
    if (is_by_client && !IsSameContent(before, after) && IsRevertible(change.key, before, after))
      last_revertible_ = StampOf(entry);
  }

  void AddRequest(const archive::TimedEntry& entry, const KeyFilter& target, bool is_delete, const std::string* value,
                  const EndedOwner* taken_by) {
    if (!keys_.Overlaps(target) || (command_.only_deletions && !is_delete)) return;
    meta::SeqV record;
    if (value != nullptr) record.set_data(*value);
    const meta::SeqV* const after = value != nullptr ? &record : nullptr;
    std::optional<std::string> undecided_by;
    if (!command_.object.is_empty() && !command_.object.Select(target.text, after, names_)) {
      undecided_by = command_.object.UndecidedBy(target.text, after, names_);
      if (!undecided_by) return;
    }
    report_.Add({.kind = is_delete ? "delete?" : "put?",
                 .key = target.text,
                 .object = names_.ObjectOf(target.text),
                 .after = after,
                 .entry = &StampOf(entry),
                 .is_prefix = target.is_prefix,
                 .taken_by = taken_by,
                 .undecided_by = std::move(undecided_by)});
  }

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
  RequestedBindings requested_bindings_;
  std::optional<EntryStamp> stamp_;
  std::optional<EntryStamp> last_revertible_;
  std::uint64_t unknown_keys_ = 0;  // the changes in unknown key spaces that the object filter has left out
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
