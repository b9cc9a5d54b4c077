#include "ctl/offline/history/rewind.h"

#include <algorithm>
#include <utility>

#include "common/escape.h"
#include "common/remedy.h"
#include "ctl/offline/history/checked_undo.h"
#include "ctl/offline/history/sql_advice.h"

namespace metasrv::ctl {

// The range ends with the table's last commit, so that the undo is refused if a commit follows that the copy may lack.
void AdviseRewind(Timeline& timeline, LiveCluster& cluster, const UndoPlan::Limits& limits, const Terminal& terminal,
                  Refusal& refusal) {
  if (!refusal.rewind) return;
  const auto& [key, table, first, last] = *refusal.rewind;
  const UndoSelection selection{.first = {{.index = first}, "FROM"},
                                .last = {{.index = last}, "TO"},
                                .filter = {.object = {table.kind, table.FullName(), table.tenant}}};
  auto replayed = PlanUndo(timeline, selection, limits);
  if (!replayed || !replayed->plan.keys.contains(key)) return;
  const auto is_of_table = [&](const auto& one) { return one.second.IsRewrite() || one.second.object == table; };
  if (!std::ranges::all_of(replayed->plan.keys, is_of_table)) return;
  CheckedUndo undo(std::move(replayed->plan), cluster, terminal);
  if (!undo.Check()) return;
  AdviseCopy(table, first, refusal);
  refusal.undo = "databend-metactl undo " + std::to_string(first.value()) + ".." + std::to_string(last.value()) +
                 " --table " + ShellWord(table.FullName()) + " --tenant " + ShellWord(table.tenant) +
                 (undo.needs_steps() ? " --in-steps" : "");
  refusal.text += "\n  " + Printable(refusal.undo);
}

}  // namespace metasrv::ctl
