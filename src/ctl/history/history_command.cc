#include <optional>
#include <utility>

#include "common/result.h"
#include "ctl/history/changes.h"
#include "ctl/history/commands.h"
#include "ctl/history/report.h"
#include "ctl/sources/timeline.h"

namespace metasrv::ctl {
namespace {

class HistoryPrinter {
 public:
  HistoryPrinter(const HistoryCommand& command, Point since, const Terminal& terminal)
      : keys_{command.key.value_or(command.prefix), !command.key},
        since_(std::move(since)),
        report_(command.json, command.source.show_secrets, terminal) {}

  void OnApplied(const archive::TimedEntry& entry, const sm::Applied& applied) {
    if (since_.IsAfter(entry)) return;
    VisitChanges(applied, keys_, [&](const KeyChange& change) {
      const auto* before = change.before.get();
      const auto* after = change.after.get();
      if (!IsExpiry(change, entry.time)) {
        return report_.Add({ChangeKind(before, after), change.key, before, after, &StampOf(entry)});
      }
      const EntryStamp without_origin{entry.entry.id.index, entry.time, std::nullopt};
      report_.Add({"expire", change.key, before, nullptr, &without_origin});
    });
  }

  // Prints the writes that an entry requests. Their outcome is unknown, because the entry precedes the backup's state.
  void OnUnreplayable(const archive::TimedEntry& entry) {
    if (since_.IsAfter(entry)) return;
    has_unreplayable_ = true;
    const auto add = [&](const KeyFilter& target, bool is_delete, const std::string* value) {
      meta::SeqV record;
      if (value != nullptr) record.set_data(*value);
      report_.Add({is_delete ? "delete?" : "put?", target.text, nullptr, value != nullptr ? &record : nullptr,
                   &StampOf(entry), target.is_prefix});
    };
    VisitRequestedWrites(CommandIn(entry.entry), keys_, add);
  }

  void Summarize(std::ostream& err) const {
    if (has_unreplayable_) {
      err << "NOTE: `put?` and `delete?` are requests from before the backup's state; their outcomes and old values "
             "are unknown. An archive has them\n";
    }
    err << "Changes: " << report_.rows() << std::endl;
  }

 private:
  // Caches the stamp, so that an entry's command is parsed only once, however many keys it has changed.
  const EntryStamp& StampOf(const archive::TimedEntry& entry) {
    if (!stamp_ || stamp_->index != entry.entry.id.index) stamp_ = EntryStamp::Of(entry);
    return *stamp_;
  }

  const KeyFilter keys_;
  const Point since_;
  ChangeReport report_;
  std::optional<EntryStamp> stamp_;
  bool has_unreplayable_ = false;
};

}  // namespace

CommandResult Execute(const HistoryCommand& command, const Backends& backends, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto since, Point::Parse(command.since, "--since", terminal));
  ASSIGN_OR_RETURN(const auto until, Point::Parse(command.until, "--until", terminal));
  if (until.IsBefore(since)) return std::unexpected("--since is after --until; exchange them");
  ASSIGN_OR_RETURN(const auto timeline, Timeline::Open({command.source.from, backends, terminal}));
  if (since.target.time) terminal.err << "    --since: " << since.Text() << std::endl;
  RETURN_IF_ERROR(timeline->Announce(until));
  HistoryPrinter printer(command, since, terminal);
  RETURN_IF_ERROR(timeline->Replay(since.JustBefore(), until,
                                   {.on_applied = std::bind_front(&HistoryPrinter::OnApplied, &printer),
                                    .on_unreplayable = std::bind_front(&HistoryPrinter::OnUnreplayable, &printer)}));
  terminal.out.flush();
  printer.Summarize(terminal.err);
  return {};
}

}  // namespace metasrv::ctl
