#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "sim/cluster/cluster.h"

namespace metasrv::sim {

inline constexpr Property kLastCopyStays = {
    "the last copy of a write stays",
    "Neither a node nor its advice destroys the last copy of an acknowledged write. After a rollback this holds for "
    "writes in a state, or in data that is set aside.",
    "docs/decisions/0045"};
inline constexpr Property kAdviceLeadsToService = {
    "advice leads to a cluster that serves",
    "After any disaster, following the advice ends in a serving cluster. It has every acknowledged write that still "
    "existed, except those in data that the operator was told to save.",
    "docs/OPERATIONS.md"};

// Follows where the copies of acknowledged writes are. Each such write has a number, and a key of its own.
class WriteCopies {
 public:
  // Everything borrowed outlives it.
  WriteCopies(Cluster& cluster, Verdict& verdict, Probes& probes)
      : cluster_(cluster), verdict_(verdict), probes_(probes) {}

  [[nodiscard]] static std::string KeyOf(std::uint64_t number);

  void OnAcknowledged(std::uint64_t number);
  // Each followed write must have a durable copy.
  void Audit();
  // No leader overwrites data that `machine` has set aside, so its writes are followed after a rollback too.
  void FollowSetAside(NodeId machine);
  // A disaster has struck since the last audit, at this instant.
  void OnStrike(bool has_rollback);
  // The operator was told that this machine may have writes that the cluster lacks.
  void OnSaved(NodeId machine);
  // The state of `machine` must have every followed write that is not set aside.
  void ExpectServed(NodeId machine);

 private:
  using Numbers = std::set<std::uint64_t>;
  struct Copies {
    Numbers in_states;
    Numbers anywhere;
    Numbers set_aside;
  };

  // Reads the files only of a corrupt directory, or with `reads_all`.
  void AddCopies(NodeId machine, bool reads_all, Copies& copies) const;
  [[nodiscard]] Copies FindCopies(bool reads_all) const;

  Cluster& cluster_;
  Verdict& verdict_;
  Probes& probes_;
  Numbers acknowledged_;
  Numbers followed_;
  bool has_rollback_ = false;  // Limit::kWriteOnlyInLog applies
};

}  // namespace metasrv::sim
