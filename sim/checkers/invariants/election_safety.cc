#include "sim/checkers/invariants/election_safety.h"

namespace metasrv::sim {

void ElectionSafety::OnActsAsLeader(NodeId node, Term term) {
  const auto [place, first] = leaders_.emplace(term, node);
  if (first || place->second == node) return;
  verdict_.Broken(kElectionSafety,
                  Name(place->second) + " and " + Name(node) + " both lead term " + std::to_string(term.value()));
}

void ElectionSafety::OnLeaseRead(NodeId node, Term term) {
  const auto& [newest, leader] = *leaders_.rbegin();
  if (newest <= term) return;
  verdict_.Broken(kLeasesEndFirst, Name(node) + " serves a read under its lease of term " +
                                       std::to_string(term.value()) + ", and " + Name(leader) + " leads term " +
                                       std::to_string(newest.value()));
}

std::optional<NodeId> ElectionSafety::LeaderOf(Term term) const {
  const auto found = leaders_.find(term);
  if (found == leaders_.end()) return std::nullopt;
  return found->second;
}

}  // namespace metasrv::sim
