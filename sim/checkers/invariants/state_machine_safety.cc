#include "sim/checkers/invariants/state_machine_safety.h"

namespace metasrv::sim {

void StateMachineSafety::OnState(NodeId node, LogId last, std::uint64_t row_sum) {
  history_.AdvanceTo(last);
  // An empty node may replay the entries before the state that a cluster was restored from.
  if (verdict_.failed() || last.index < history_.begin()) return;
  const History::Step& step = history_.At(last.index);
  if (step.id != last) {
    verdict_.Broken(kStateMachineSafety,
                    Name(node) + " applies " + ToString(last) + " where " + ToString(step.id) + " was applied before");
  } else if (step.row_sum != row_sum) {
    verdict_.Broken(kSameState, Name(node) + " holds other rows than the shared history after " + ToString(last));
  }
}

void StateMachineSafety::OnApplied(NodeId node, const sm::Applied& applied) {
  if (verdict_.failed() || history_.IsImported(applied.id.index)) return;
  if (applied.id.index >= history_.end()) {
    verdict_.Broken(kStateMachineSafety, Name(node) + " reports " + ToString(applied.id) + " before its state has it");
    return;
  }
  const History::Step& step = history_.At(applied.id.index);
  if (step.id != applied.id) {
    verdict_.Broken(kStateMachineSafety, Name(node) + " applies " + ToString(applied.id) + " where " +
                                             ToString(step.id) + " was applied before");
  } else if (step.changes_hash != ChangesHash(applied)) {
    verdict_.Broken(kStateMachineSafety, Name(node) + " changes something else at " + ToString(applied.id));
  } else if (applied.is_awaited && step.reply.SerializeAsString() != applied.reply.SerializeAsString()) {
    verdict_.Broken(kStateMachineSafety, Name(node) + " answers something else at " + ToString(applied.id));
  }
}

}  // namespace metasrv::sim
