#include "sim/checkers/invariants/durable_end.h"

namespace metasrv::sim {

void CheckDurableEnd(const NodeView& view, LogIndex durable_end, const LogImage& synced, Verdict& verdict) {
  if (durable_end <= view.log->begin()) return;  // These entries are purged, and the state holds them.
  // A bootstrapping node treats its first entry as durable early, but sends nothing until that write is fsynced.
  if (!synced.last() && durable_end == LogIndex(1)) return;
  const LogId last = *view.log->IdBefore(durable_end);
  const Entry* entry = synced.Find(last.index);
  if (entry != nullptr && entry->id == last) return;
  verdict.Broken(kDurableIsSynced, Name(view.id) + " takes " + ToString(last) + " for durable");
}

}  // namespace metasrv::sim
