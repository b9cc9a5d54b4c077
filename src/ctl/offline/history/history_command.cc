#include <optional>
#include <utility>

#include "common/escape.h"
#include "common/result.h"
#include "ctl/offline/history/changes.h"
#include "ctl/offline/history/commands.h"
#include "ctl/offline/history/databend_rules.h"
#include "ctl/offline/history/report.h"
#include "ctl/offline/history/requested_bindings.h"
#include "ctl/offline/history/statement_list.h"
#include "ctl/offline/history/undo_adviser.h"
#include "ctl/offline/sources/timeline.h"

namespace metasrv::ctl {
namespace {

class HistoryPrinter {
 public:
  HistoryPrinter(const HistoryCommand& command, Point since, const Terminal& terminal)
      : command_(command),
        terminal_(terminal),
        keys_{command.key.value_or(command.prefix.value_or("")), !command.key},
        since_(std::move(since)),
        report_(command.json, command.source.show_secrets, terminal) {
    if (command.json) return;
    adviser_.emplace(command, names_, terminal);
    if (command.is_brief) list_.emplace();
  }

  void OnBase(const sm::Reader& state) {
    names_ = Names::Of(state);
    statements_.OnBase(state);
  }

  void OnApplied(const archive::TimedEntry& entry, const sm::Applied& applied) {
    FollowNames(applied, names_);
    const StatementRef statement = statements_.Add(entry, applied);
    if (!since_.IsAfter(entry)) {
      bool is_listed = false;
      VisitTracedChanges(applied, entry.time, keys_,
                         [&](const KeyChange& change) { is_listed |= AddChange(entry, change, statement); });
      if (list_ && (is_listed || list_->Has(statement))) AddToList(entry, applied, statement);
    }
    if (list_) list_->FollowReplacedTables(applied);
    if (adviser_) adviser_->OnApplied(entry, applied, statement);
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

  // `state` is the result of the replay.
  void Finish(Timeline& timeline, const restore::TempState& state) {
    // A statement goes on after --until, so it is unfinished only at the end of the timeline.
    if (!command_.until) statements_.Finish(terminal_.clock.WallNow());
    if (list_) list_->Print(*state.Snapshot(), terminal_.out);
    terminal_.out.flush();
    const std::uint64_t count = list_ ? list_->size() : report_.rows();
    std::ostream& err = terminal_.err;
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
    if (count == 0 && !command_.object.is_empty()) {
      err << "NOTE: no such change of " << Printable(command_.object.Text())
          << " is in this range. A name counts as it was at the time, and with its case\n";
    }
    if (adviser_) err << adviser_->Advise(timeline, state);
    err << (list_ ? "Statements: " : "Changes: ") << count << std::endl;
  }

 private:
  // Returns nullopt if the command's key, prefix or name leaves the change out. Without a key or a prefix, so it does
  // with leases and counters.
  [[nodiscard]] std::optional<ChangeRow> SelectedRow(const KeyChange& change) const {
    const auto* before = change.before.get();
    const auto* after = change.after.get();
    if (!keys_.Matches(change.key)) return std::nullopt;
    const bool names_keys = command_.key || command_.prefix;
    if (!names_keys && !IsRevertible(change.key, before, after) && !IsVacuumMark(change.key) &&
        !keys_.HidesLink(change.key))
      return std::nullopt;
    std::optional<std::string> undecided_by;
    if (!command_.object.is_empty() && !SelectedObject(command_.object, change, names_)) {
      undecided_by = UndecidedBy(command_.object, change, names_);
      if (!undecided_by) return std::nullopt;
    }
    return ChangeRow{.kind = ChangeKind(before, after),
                     .key = change.key,
                     .object = names_.ObjectOf(change.key),
                     .before = before,
                     .after = after,
                     .taken_by = change.taken_by,
                     .undecided_by = std::move(undecided_by)};
  }

  // Returns whether the change puts its statement into the brief list.
  bool AddChange(const archive::TimedEntry& entry, const KeyChange& change, const StatementRef& statement) {
    std::optional<ChangeRow> row = SelectedRow(change);
    if (!row) {
      if (!command_.object.is_empty() && IsInUnknownKeySpace(change.key)) ++unknown_keys_;
      return false;
    }
    const bool is_expiry = IsExpiry(change, entry.time);
    const Meaning meaning = adviser_ || command_.only_deletions ? Meaning::Of(change) : Meaning();
    if (command_.only_deletions && (is_expiry || !meaning.may_remove)) return false;
    if (keys_.HidesLink(change.key)) {
      report_.SkipLink();
      return false;
    }
    const bool is_by_client = IsClientWrite(change, entry.time);
    const EntryStamp without_origin{entry.entry.id.index, entry.time, std::nullopt};
    row->entry = is_by_client ? &StampOf(entry) : &without_origin;
    row->statement = is_by_client ? statement.get() : nullptr;
    if (is_expiry) row->kind = "expire";
    if (adviser_ && is_by_client && IsRevertible(change.key, row->before, row->after))
      adviser_->AddListed(meaning, row->object);
    if (!list_) {
      report_.Add(*row);
    } else if (!is_by_client && (command_.key || command_.prefix)) {
      list_->AddAlone(*row);
    }
    return is_by_client && (meaning.action != Meaning::Action::kNone || command_.key);
  }

  void AddToList(const archive::TimedEntry& entry, const sm::Applied& applied, const StatementRef& statement) {
    list_->BeginEntry(StampOf(entry), statement);
    VisitTracedChanges(applied, entry.time, {}, [&](const KeyChange& change) {
      if (!IsClientWrite(change, entry.time) || keys_.HidesLink(change.key)) return;
      const std::optional<ChangeRow> row = SelectedRow(change);
      list_->Add(change, Meaning::Of(change), row ? *row : ChangeRow{{}, change.key, names_.ObjectOf(change.key)},
                 row.has_value());
    });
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
    const ChangeRow row{.kind = is_delete ? "delete?" : "put?",
                        .key = target.text,
                        .object = names_.ObjectOf(target.text),
                        .after = after,
                        .entry = &StampOf(entry),
                        .is_prefix = target.is_prefix,
                        .taken_by = taken_by,
                        .undecided_by = std::move(undecided_by)};
    list_ ? list_->AddAlone(row) : report_.Add(row);
  }

  // Caches the stamp, so that an entry's command is parsed only once, however many keys it has changed.
  const EntryStamp& StampOf(const archive::TimedEntry& entry) {
    if (!stamp_ || stamp_->index != entry.entry.id.index) stamp_ = EntryStamp::Of(entry);
    return *stamp_;
  }

  const HistoryCommand& command_;
  const Terminal& terminal_;
  const KeyFilter keys_;
  const Point since_;
  ChangeReport report_;
  Names names_;
  StatementFinder statements_;
  std::optional<StatementList> list_;   // It replaces `report_`.
  std::optional<UndoAdviser> adviser_;  // unset for JSON
  RequestedBindings requested_bindings_;
  std::optional<EntryStamp> stamp_;
  std::uint64_t unknown_keys_ = 0;  // the changes in unknown key spaces that the object filter has left out
  bool has_unreplayable_ = false;
};

}  // namespace

CommandResult Execute(const HistoryCommand& command, const Backends& backends, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto since, Point::Parse(command.since, "--since", terminal));
  ASSIGN_OR_RETURN(const auto until, Point::Parse(command.until, "--until", terminal));
  if (until.IsBefore(since)) return std::unexpected("--since is after --until; exchange them");
  ASSIGN_OR_RETURN(const auto timeline, Timeline::OpenQuietly(command.source.from, backends, terminal));
  // The advice at the end of the text is planned against the present, also with --until.
  if (!command.until || !command.json) RETURN_IF_ERROR(timeline->CatchUp());
  if (since.target.time) terminal.err << "    --since: " << since.Text() << std::endl;
  RETURN_IF_ERROR(timeline->Announce(until));
  terminal.err << timeline->GapsSince(since) << std::flush;
  HistoryPrinter printer(command, since, terminal);
  ASSIGN_OR_RETURN(const auto state,
                   timeline->Replay(since.JustBefore(), until,
                                    {.on_base = std::bind_front(&HistoryPrinter::OnBase, &printer),
                                     .on_applied = std::bind_front(&HistoryPrinter::OnApplied, &printer),
                                     .on_unreplayable = std::bind_front(&HistoryPrinter::OnUnreplayable, &printer)}));
  printer.Finish(*timeline, *state);
  return {};
}

}  // namespace metasrv::ctl
