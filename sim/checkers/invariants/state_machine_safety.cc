#include "sim/checkers/invariants/state_machine_safety.h"

namespace metasrv::sim {

void CheckState(NodeId node, LogId last, std::uint64_t row_sum, History& history, Verdict& verdict) {
  history.AdvanceTo(last);
  // An empty node may replay the entries before the state that a cluster was restored from.
  if (verdict.failed() || last.index < history.begin()) return;
  const History::Step& step = history.At(last.index);
  if (step.id != last) {
    verdict.Broken(kStateMachineSafety,
                   Name(node) + " applies " + ToString(last) + " where " + ToString(step.id) + " was applied before");
  } else if (step.row_sum != row_sum) {
    verdict.Broken(kSameState, Name(node) + " holds other rows than the shared history after " + ToString(last));
  }
}

void CheckApplied(NodeId node, const sm::Applied& applied, const History& history, Verdict& verdict) {
  if (verdict.failed() || history.IsImported(applied.id.index)) return;
  if (applied.id.index >= history.end()) {
    verdict.Broken(kStateMachineSafety, Name(node) + " reports " + ToString(applied.id) + " before its state has it");
    return;
  }
  const History::Step& step = history.At(applied.id.index);
  if (step.id != applied.id) {
    verdict.Broken(kStateMachineSafety, Name(node) + " applies " + ToString(applied.id) + " where " +
                                            ToString(step.id) + " was applied before");
  } else if (step.changes_hash != ChangesHash(applied)) {
    verdict.Broken(kStateMachineSafety, Name(node) + " changes something else at " + ToString(applied.id));
  } else if (applied.is_awaited && step.reply.SerializeAsString() != applied.reply.SerializeAsString()) {
    verdict.Broken(kStateMachineSafety, Name(node) + " answers something else at " + ToString(applied.id));
  }
}

}  // namespace metasrv::sim
