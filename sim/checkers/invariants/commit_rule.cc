#include "sim/checkers/invariants/commit_rule.h"

#include <algorithm>

#include "sim/model/fault_model.h"

namespace metasrv::sim {

void CommitRule::OnRaised(const NodeView& node, bool led_term_of_entry, std::span<const Membership> memberships) {
  const auto id = node.log->IdAt(node.commit_end.Prev());
  const std::string what = Name(node.id) + " raised the commit point to " + std::to_string(node.commit_end.value());
  if (!id) {
    verdict_.Broken(kCommitOwnTerm, what + " without having the entry");
    return;
  }
  const bool leads_it = node.role == RoleName::kLeader ? id->term == node.hard_state.term : led_term_of_entry;
  if (!leads_it) {
    verdict_.Broken(kCommitOwnTerm, what + ", which is " + ToString(*id) + ", in term " +
                                        std::to_string(node.hard_state.term.value()) + " as " + ToString(node.role));
    return;
  }
  const auto is_on_quorum = [&](const Membership& membership) {
    return IsQuorum(membership, [&](NodeId voter) {
      const DiskLedger* disk = disk_of_(voter, membership.identity.Recorded(voter));
      return disk != nullptr && disk->SurvivesCrash(*id);
    });
  };
  if (std::ranges::any_of(memberships, is_on_quorum)) return;
  verdict_.Broken(kCommitOnQuorum, what + " and too few disks hold " + ToString(*id) + " for good");
}

void CommitRule::OnBelieved(const NodeView& node, const LeaderId& leader) {
  const LogIndex last = node.commit_end.Prev();
  if (Holds(*node.log, last, leader)) return;
  const auto id = node.log->IdAt(last);
  verdict_.Broken(kCommitAgreement, Name(node.id) + " takes " + (id ? ToString(*id) : "a missing entry") +
                                        " for committed; the leaders committed " +
                                        ToString(LogId{leader.term, leader.node_id, last}));
}

}  // namespace metasrv::sim
