#include "sim/checkers/invariants/committed_immutable.h"

#include <algorithm>

namespace metasrv::sim {

void CheckTruncation(NodeId node, const LogOutline& before, const LogOutline& after, const CommitHistory& committed,
                     Verdict& verdict) {
  // Who has not heard of the term in which an entry was committed may still follow a leader that came before: it had no
  // part in that. Of the others, the newest entry that the log held: the ones below it follow by log matching.
  const Term next(after.hard_state().term.value() + 1);
  LogIndex end = std::min(before.end(), committed.EndBefore(next));
  while (end > before.begin() && before.LeaderAt(end.Prev()) != committed.LeaderAt(end.Prev())) end = end.Prev();
  if (end == before.begin()) return;
  const LogId id = committed.IdAt(end.Prev());
  if (after.Covers(id)) return;
  verdict.Broken(kCommittedImmutable, Name(node) + " removes committed entry " + ToString(id) + " from its log");
}

}  // namespace metasrv::sim
