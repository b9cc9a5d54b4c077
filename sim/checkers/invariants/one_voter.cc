#include "sim/checkers/invariants/one_voter.h"

#include "sim/model/fault_model.h"

namespace metasrv::sim {

void OneVoter::OnSend(NodeId machine, NodeId node, Incarnation id, const Membership& membership) {
  Claim(machine, node, id);
  constexpr Incarnation kNone;
  if (MatchesRecord(kNone, id) && RecordOf(membership, node) == kNone) Claim(machine, node, kNone);
}

void OneVoter::Claim(NodeId machine, NodeId node, Incarnation recorded) {
  const NodeId first = machines_.try_emplace({node, recorded}, machine).first->second;
  if (first == machine) return;
  verdict_.Broken(kOneProcessPerVoter, "machines " + std::to_string(first.value()) + " and " +
                                           std::to_string(machine.value()) + " both count as " + Name(node));
}

}  // namespace metasrv::sim
