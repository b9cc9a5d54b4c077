#include "sim/checkers/invariants/leader_completeness.h"

namespace metasrv::sim {

void CheckLeaderCompleteness(const NodeView& leader, const CommitHistory& committed, Verdict& verdict) {
  const LogIndex end = committed.EndBefore(leader.hard_state.term);
  if (end == LogIndex(0)) return;
  const LeaderId& by = committed.LeaderAt(end.Prev());  // the ones before it follow by log matching
  if (Holds(*leader.log, end.Prev(), by)) return;
  verdict.Broken(kLeaderCompleteness, Name(leader.id) + " leads term " +
                                          std::to_string(leader.hard_state.term.value()) + " without entry " +
                                          ToString(committed.IdAt(end.Prev())) + ", committed earlier");
}

}  // namespace metasrv::sim
