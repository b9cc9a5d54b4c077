#include "sim/checkers/process/log_retention.h"

#include <string>

namespace metasrv::sim {

void LogRetention::OnTrace(const TraceEvent& event, Instant now) {
  if (event.kind == TraceKind::kSnapshotSendStarted) {
    receivers_.insert(NodeId(event.a));
    snapshot_end_ = LogIndex(event.b).Next();
    delivered_at_.reset();
  }
  if (event.kind == TraceKind::kSnapshotSendEnded && event.b != 0) delivered_at_ = now;
  // A snapshot that this node installs replaces its log, so the earlier entries need not stay.
  if (event.kind == TraceKind::kSnapshotInstalled) delivered_at_.reset();
}

void LogRetention::OnPurge(LogIndex begin, const Needs& needs, Instant now) const {
  const auto demand = [&](bool is_kept, const char* what) {
    if (!is_kept) verdict_.Broken(kLogIsKept, Name(node_) + " purges before " + std::to_string(begin.value()) + what);
  };
  demand(begin.value() + needs.applied_to_keep.value_or(0) <= needs.applied_end.value(), ", and keeps too few entries");
  demand(begin <= needs.first_missing.value_or(begin), ", although a follower lacks earlier entries");
  // A node remembers only a few snapshot transfers, so the grace period is checked only if there was a single receiver.
  const bool is_fresh = receivers_.size() == 1 && delivered_at_ && now < *delivered_at_ + grace_;
  demand(!is_fresh || begin <= snapshot_end_, ", beyond the snapshot that it has just delivered");
}

}  // namespace metasrv::sim
