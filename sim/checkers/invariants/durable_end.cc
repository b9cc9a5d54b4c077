#include "sim/checkers/invariants/durable_end.h"

namespace metasrv::sim {

void JudgeDurableEnd(const NodeView& view, LogIndex durable_end, const LogImage& synced, Verdict& verdict) {
  if (durable_end <= view.log->begin()) return;  // the state holds these
  if (!synced.last() && durable_end == LogIndex(1))
    return;  // a founder says nothing until its first write, with the first entry, is synced
  const LogId last = *view.log->IdBefore(durable_end);
  const Entry* entry = synced.Find(last.index);
  if (entry != nullptr && entry->id == last) return;
  verdict.Broken(kDurableIsSynced, Name(view.id) + " takes " + ToString(last) + " for durable");
}

}  // namespace metasrv::sim
