#include "sim/checkers/invariants/retirement.h"

#include <string>

namespace metasrv::sim {

void CheckRetirement(const NodeView& view, const std::optional<LogId>& membership_id, Verdict& verdict) {
  const bool is_committed = !membership_id || membership_id->index < view.commit_end;
  const bool is_removed = is_committed && !view.membership->IsVoter(view.id);
  const bool leads = view.role == RoleName::kLeader;
  if (leads != is_removed) return;
  // A removed node may be elected once more because the cluster needs its log. It may then lead until it has committed
  // an entry of its own term and completed the joint change.
  const auto last = view.log->IdBefore(view.commit_end);
  if (leads && (view.membership->IsJoint() || !last || last->term != view.hard_state.term)) return;
  verdict.Broken(kRetirement, Name(view.id) + (leads ? " leads on" : " retires") + " under " +
                                  ToString(*view.membership) + (is_committed ? "" : ", which is not committed"));
}

}  // namespace metasrv::sim
