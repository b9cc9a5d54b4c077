#include "sim/checkers/invariants/match_truth.h"

namespace metasrv::sim {

void MatchTruth::OnBelief(const NodeView& leader, NodeId peer, LogIndex match_end, const DiskLedger& disk,
                          Incarnation disk_name) {
  Belief& belief = beliefs_[leader.machine][peer];
  const Term term = leader.hard_state.term;
  const Belief before = belief;
  const bool same_disk = before.disk_name == disk_name;
  // Also what the leader hears first may have been said before the disk lost it.
  const bool is_first = before.match_end == LogIndex(0);
  const bool is_same_life = (before.term == term && same_disk) || (before.is_forgiven && is_first);
  if (is_same_life && before.match_end == match_end) return;
  belief = {term, match_end, disk_name, before.is_forgiven && is_same_life && match_end > before.match_end};
  if (before.is_forgiven && is_same_life) return;
  const auto what = [&] {
    return Name(leader.id) + " counts " + std::to_string(match_end.value()) + " entries at " + Name(peer) +
           " in term " + std::to_string(term.value());
  };
  if (before.term == term && match_end < before.match_end && same_disk) {
    verdict_.Broken(kMatchMonotonic, what() + ", after " + std::to_string(before.match_end.value()));
    return;
  }
  if (match_end == LogIndex(0) || disk.issued().hard_state().term > term) return;
  const auto id = leader.log->IdAt(match_end.Prev());
  if (!id || disk.SurvivesCrash(*id)) return;
  verdict_.Broken(kMatchTrue, what() + "; a crash could leave that member without " + ToString(*id));
}

}  // namespace metasrv::sim
