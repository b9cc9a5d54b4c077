#pragma once

#include <map>
#include <optional>

#include "common/ids.h"
#include "sim/base/verdict.h"

namespace metasrv::sim {

inline constexpr Property kElectionSafety = {"election safety", "In one term at most one node acts as leader.",
                                             "Ongaro's thesis, figure 3.2"};

inline constexpr Property kLeasesEndFirst = {"leases end before elections",
                                             "Nobody is elected while an earlier leader serves reads under its lease.",
                                             "docs/decisions/0015"};

// Remembers who acted as the leader of each term: by its role, or by what it sent.
class ElectionSafety {
 public:
  explicit ElectionSafety(Verdict& verdict) : verdict_(verdict) {}

  void OnActsAsLeader(NodeId node, Term term);
  // A crash has taken back the fork that began `term`.
  void Forget(Term term) { leaders_.erase(term); }
  // The leader of `term` has served a read by itself.
  void OnLeaseRead(NodeId node, Term term);
  [[nodiscard]] std::optional<NodeId> LeaderOf(Term term) const;

 private:
  Verdict& verdict_;
  std::map<Term, NodeId> leaders_;
};

}  // namespace metasrv::sim
