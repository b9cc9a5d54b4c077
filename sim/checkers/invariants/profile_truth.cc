#include "sim/checkers/invariants/profile_truth.h"

#include <optional>

#include "lifecycle/base/profile.h"
#include "sm/row_codec.h"

namespace metasrv::sim {

void CheckProfile(const NodeView& node, const pb::ProcessIdentity& profile, Verdict& verdict) {
  const auto demand = [&](bool is_true, const char* what) {
    if (!is_true) verdict.Broken(kProfilesAreTrue, Name(node.machine) + " reports another " + what);
  };
  const bool is_member = profile.standing() == static_cast<std::uint32_t>(lifecycle::MemberStatus::kMember);
  const bool leads = is_member && node.role == RoleName::kLeader;
  const auto last = profile.has_last() ? std::optional(sm::FromProto(profile.last())) : std::nullopt;
  const LogIndex commit_end = profile.has_committed() ? LogIndex(profile.committed().index()).Next() : LogIndex();
  demand(NodeId(profile.node_id()) == node.id, "node id");
  demand(Term(profile.term()) == node.hard_state.term, "term");
  demand(profile.leads() == leads && (profile.has_leader() || !leads), "role");
  demand(last == node.log->last(), "log");
  demand(commit_end == node.commit_end, "commit index");
}

}  // namespace metasrv::sim
