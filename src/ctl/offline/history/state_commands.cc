#include <algorithm>
#include <optional>

#include "common/result.h"
#include "ctl/offline/history/commands.h"
#include "ctl/offline/history/report.h"
#include "ctl/offline/sources/timeline.h"
#include "ctl/offline/terminal/progress.h"
#include "sm/read.h"
#include "sm/row_codec.h"

namespace metasrv::ctl {
namespace {

// Equal seqs are not enough, because two histories may have used the same seq for different records.
bool IsSameRecord(const meta::SeqV& a, const meta::SeqV& b) {
  return a.seq() == b.seq() && a.data() == b.data() && a.meta().expire_at() == b.meta().expire_at() &&
         CascadeIds::Of(&a) == CascadeIds::Of(&b);
}

// One of the two states that `diff` compares.
struct DiffSide {
  DiffSide(const sm::Reader& state, const std::string& prefix, WallMillis now)
      : names(Names::Of(state)), scan(state, prefix, now) {}

  [[nodiscard]] bool Selects(const ObjectFilter& filter, const std::string& key, const meta::SeqV* record) const {
    return filter.is_empty() || (record != nullptr && filter.Select(key, record, names));
  }

  [[nodiscard]] std::optional<std::string> UndecidedBy(const ObjectFilter& filter, const std::string& key,
                                                       const meta::SeqV* record) const {
    return record == nullptr ? std::nullopt : filter.UndecidedBy(key, record, names);
  }

  const Names names;
  sm::PrefixScan scan;
};

void ReportDifference(const DiffSide& old_side, const DiffSide& new_side, const DiffCommand& command, ChangeRow row,
                      ChangeReport& report) {
  const ObjectFilter& filter = command.object;
  const std::string key(row.key);
  if (!old_side.Selects(filter, key, row.before) && !new_side.Selects(filter, key, row.after)) {
    row.undecided_by = old_side.UndecidedBy(filter, key, row.before).or_else([&] {
      return new_side.UndecidedBy(filter, key, row.after);
    });
    if (!row.undecided_by) return;
  }
  if (KeyFilter{command.prefix}.HidesLink(key)) return report.SkipLink();
  row.object = (row.after != nullptr ? new_side : old_side).names.ObjectOf(key);
  report.Add(row);
}

void ReportDifferences(DiffSide& old_side, DiffSide& new_side, const DiffCommand& command, ChangeReport& report,
                       Progress& progress) {
  std::optional<sm::StoredRecord> old_row = old_side.scan.NextStored();
  std::optional<sm::StoredRecord> new_row = new_side.scan.NextStored();
  while (old_row || new_row) {
    const int order = old_row && new_row ? old_row->key.compare(new_row->key) : old_row ? -1 : 1;
    // Nearly all records are unchanged, and equal bytes spare their parsing.
    if (order != 0 || old_row->value != new_row->value) {
      const auto old_record = sm::ParseRow<meta::SeqV>(order <= 0 ? old_row->value : "");
      const auto new_record = sm::ParseRow<meta::SeqV>(order >= 0 ? new_row->value : "");
      const meta::SeqV* const before = order <= 0 ? &old_record : nullptr;
      const meta::SeqV* const after = order >= 0 ? &new_record : nullptr;
      const std::string_view key = (order <= 0 ? old_row : new_row)->key;
      if (order != 0 || !IsSameRecord(old_record, new_record))
        ReportDifference(old_side, new_side, command, {ChangeKind(before, after), key, {}, before, after}, report);
    }
    if (order <= 0) old_row = old_side.scan.NextStored();
    if (order >= 0) new_row = new_side.scan.NextStored();
    progress.Advance([] { return std::nullopt; });
  }
}

}  // namespace

std::expected<std::optional<meta::SeqV>, std::string> ReadPastRecord(const GetAtCommand& command,
                                                                     const Backends& backends,
                                                                     const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto point, Point::Parse(command.at, "--at", terminal));
  ASSIGN_OR_RETURN(const auto timeline, Timeline::OpenQuietly(command.source.from, backends, terminal));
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
  ASSIGN_OR_RETURN(const auto timeline, Timeline::OpenQuietly(command.source.from, backends, terminal));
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
    ReportDifferences(old_side, new_side, command, report, progress);
  }
  terminal.out.flush();
  report.NoteSkippedLinks();
  terminal.err << "Differences: " << report.rows() << std::endl;
  return {};
}

}  // namespace metasrv::ctl
