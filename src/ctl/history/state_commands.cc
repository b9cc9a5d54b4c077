#include <algorithm>
#include <optional>

#include "common/result.h"
#include "ctl/history/commands.h"
#include "ctl/history/report.h"
#include "ctl/sources/timeline.h"
#include "ctl/terminal/progress.h"
#include "sm/read.h"

namespace metasrv::ctl {
namespace {

// Equal seqs are not enough, because two histories may have used the same seq for different records.
bool IsSameRecord(const meta::SeqV& a, const meta::SeqV& b) {
  return a.seq() == b.seq() && a.data() == b.data() && a.meta().expire_at() == b.meta().expire_at();
}

// One of the two states that `diff` compares.
struct DiffSide {
  DiffSide(const sm::Reader& state, const std::string& prefix, WallMillis now)
      : names(Names::Of(state)), scan(state, prefix, now) {}

  [[nodiscard]] bool Selects(const ObjectFilter& filter, const std::string& key, const meta::SeqV* record) const {
    return filter.is_empty() || (record != nullptr && filter.Select(key, record, names));
  }

  const Names names;
  sm::PrefixScan scan;
};

void ReportDifferences(DiffSide& old_side, DiffSide& new_side, const ObjectFilter& filter, ChangeReport& report,
                       Progress& progress) {
  std::optional<meta::StreamItem> old_item = old_side.scan.Next();
  std::optional<meta::StreamItem> new_item = new_side.scan.Next();
  while (old_item || new_item) {
    const meta::SeqV* before =
        old_item && (!new_item || old_item->key() <= new_item->key()) ? &old_item->value() : nullptr;
    const meta::SeqV* after =
        new_item && (!old_item || new_item->key() <= old_item->key()) ? &new_item->value() : nullptr;
    const std::string& key = before != nullptr ? old_item->key() : new_item->key();
    const bool differs = before == nullptr || after == nullptr || !IsSameRecord(*before, *after);
    if (differs && (old_side.Selects(filter, key, before) || new_side.Selects(filter, key, after))) {
      const Names& names = after != nullptr ? new_side.names : old_side.names;
      report.Add({ChangeKind(before, after), key, names.ObjectOf(key), before, after});
    }
    if (before != nullptr) old_item = old_side.scan.Next();
    if (after != nullptr) new_item = new_side.scan.Next();
    progress.Advance([] { return std::nullopt; });
  }
}

}  // namespace

std::expected<std::optional<meta::SeqV>, std::string> ReadPastRecord(const GetAtCommand& command,
                                                                     const Backends& backends,
                                                                     const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto point, Point::Parse(command.at, "--at", terminal));
  ASSIGN_OR_RETURN(const auto timeline, Timeline::Open({command.source.from, backends, terminal}));
  RETURN_IF_ERROR(timeline->Announce(point));
  ASSIGN_OR_RETURN(const auto past, timeline->StateAt(point));
  return sm::GetRecord(*past.state->Snapshot(), command.key, past.now);
}

CommandResult Execute(const GetAtCommand& command, const Backends& backends, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto record, ReadPastRecord(command, backends, terminal));
  ChangeReport(command.json, command.source.show_secrets, terminal).AddRecord(command.key, record ? &*record : nullptr);
  return {};
}

CommandResult Execute(const DiffCommand& command, const Backends& backends, const Terminal& terminal) {
  if (command.from.contains("://")) return std::unexpected("--from is a time here; give the URL with --archive");
  ASSIGN_OR_RETURN(const auto from, Point::Parse(command.from, "--from", terminal));
  ASSIGN_OR_RETURN(const auto to, Point::Parse(command.to, "--to", terminal));
  ASSIGN_OR_RETURN(const auto timeline, Timeline::Open({command.source.from, backends, terminal}));
  if (!command.to) RETURN_IF_ERROR(timeline->CatchUp());
  RETURN_IF_ERROR(timeline->Announce(from));
  ASSIGN_OR_RETURN(const auto before, timeline->StateAt(from));
  const auto old_rows = before.state->Snapshot();
  RETURN_IF_ERROR(timeline->Announce(to));
  RETURN_IF_ERROR(timeline->CheckHasState(to));
  ASSIGN_OR_RETURN(const bool has_continued, timeline->Continue(*before.state, to));
  ASSIGN_OR_RETURN(const auto second, has_continued ? TempStateOrError() : timeline->Replay(to, to, {}));
  const restore::TempState& after = has_continued ? *before.state : *second;
  const WallMillis now = to.TimeIn(after.replayed());
  const auto new_rows = after.Snapshot();
  DiffSide old_side(*old_rows, command.prefix, before.now);
  DiffSide new_side(*new_rows, command.prefix, command.to ? now : std::max(now, before.now));
  ChangeReport report(command.json, command.source.show_secrets, terminal);
  {
    Progress progress(terminal, "Comparing: ", "keys");
    ReportDifferences(old_side, new_side, command.object, report, progress);
  }
  terminal.out.flush();
  terminal.err << "Differences: " << report.rows() << std::endl;
  return {};
}

}  // namespace metasrv::ctl
