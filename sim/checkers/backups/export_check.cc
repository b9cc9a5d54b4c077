#include "sim/checkers/backups/export_check.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "sim/storage/observed_state_store.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

std::string Number(std::uint64_t number) { return std::to_string(number); }

// What is wrong with the state; empty: nothing.
std::string WhyWrongState(const sm::Reader& state, const History& history) {
  const std::optional<LogId> last = sm::ReadLastApplied(state);
  if (!last || last->index < history.begin()) return "";
  if (last->index >= history.end())
    return "its state is of entry " + Number(last->index.value()) + ", which nobody applied";
  const History::Step& step = history.At(last->index);
  if (step.id != *last) return "its state is of " + ToString(*last) + " instead of " + ToString(step.id);
  if (SumOfRows(state) != step.row_sum) return "its state at " + ToString(*last) + " has other rows than the history's";
  return "";
}

std::string WhyWrongEntry(const Entry& entry, LogIndex expected, const LogMatching& stored) {
  if (entry.id.index != expected) return "entry " + Number(expected.value()) + " is missing from its log";
  const LogMatching::Known* known = stored.Find(entry.id.leader_id(), entry.id.index);
  if (known != nullptr && known->entry == entry) return "";
  return "its log has an entry " + ToString(entry.id) + " that no node ever stored";
}

}  // namespace

void CheckExportCovers(const std::string& who, const node::ExportSource& source, LogIndex acknowledged_end,
                       Verdict& verdict) {
  const LogIndex applied_end = EndOf(sm::ReadLastApplied(*source.state));
  if (applied_end >= acknowledged_end) return;
  verdict.Broken(kConfirmedExportIsFresh, who + " exports " + Number(applied_end.value()) + " entries; " +
                                              Number(acknowledged_end.value()) + " were acknowledged before the call");
}

void CheckExport(const std::string& who, const node::ExportSource& source, const History& history,
                 const LogMatching& stored, Verdict& verdict) {
  std::string wrong = WhyWrongState(*source.state, history);
  LogIndex end = EndOf(source.purged);
  const LogIndex applied_end = EndOf(sm::ReadLastApplied(*source.state));
  if (end > applied_end) wrong = "its log leaves out what its state does not contain";
  bool is_first = !source.purged;
  while (wrong.empty()) {
    const std::optional<Entry> entry = source.log->Next();
    if (!entry) break;
    // A restored cluster goes on behind its state, also when the backup had no log.
    if (std::exchange(is_first, false)) end = std::min(entry->id.index, applied_end);
    wrong = WhyWrongEntry(*entry, end, stored);
    const bool applied = wrong.empty() && entry->id.index < applied_end && entry->id.index >= history.begin();
    if (applied && history.At(entry->id.index).id != entry->id)
      wrong = "its log has " + ToString(entry->id) + ", which was not applied";
    end = end.Next();
  }
  // A state without a log is whole: an import leaves it, and a crash between the installation of a state and the reset
  // of the log behind it.
  const bool has_log = source.purged || end > LogIndex(0);
  if (wrong.empty() && has_log && end < applied_end) wrong = "its log ends before its state";
  if (wrong.empty() && source.committed && source.committed->index >= end) wrong = "it commits more than its log has";
  if (!wrong.empty()) verdict.Broken(kExportAgrees, who + ": " + wrong);
}

}  // namespace metasrv::sim
