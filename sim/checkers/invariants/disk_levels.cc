#include "sim/checkers/invariants/disk_levels.h"

#include <algorithm>
#include <string>

#include "node/options.h"

namespace metasrv::sim {

void DiskLevels::OnDurable(Instant now) {
  if (pending_.empty()) return;  // The write was issued before the node started running.
  longest_ = std::max(longest_, now - pending_.front());
  pending_.pop_front();
}

void DiskLevels::OnLevel(NodeId node, DiskLevel level, Instant now, Duration election_timeout, Verdict& verdict) {
  static const node::NodeOptions kProduction;
  if (level == DiskLevel::kOk) longest_ = Duration();
  const Duration longest = std::max(longest_, pending_.empty() ? Duration() : now - pending_.front());
  const Duration limit = level == DiskLevel::kStalled ? kProduction.disk_step_down_after : election_timeout / 2;
  if (level == DiskLevel::kOk || longest >= limit) return;
  verdict.Broken(kSlowDisksAreSlow, Name(node) + " has waited at most " + std::to_string(longest.millis()) + " ms");
}

}  // namespace metasrv::sim
