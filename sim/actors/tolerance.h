#pragma once

#include "sim/checkers/truth/ground_truth.h"
#include "sim/operator/roster.h"

namespace metasrv::sim {

inline constexpr Property kAdviceIsSafe = {
    "advice is safe", "No advice gives up a directory that the cluster cannot do without.", "docs/decisions/0046"};

// Applies the fault model to the ground truth of the main history. Faults ask it whether they may strike. It also fails
// the run if the operator, who does not know the ground truth, empties a needed directory on advice.
class Tolerance {
 public:
  // All arguments must outlive this object.
  Tolerance(Cluster& cluster, GroundTruth& truth, Roster& roster, Verdict& verdict, Probes& probes);
  Tolerance(const Tolerance&) = delete;
  Tolerance& operator=(const Tolerance&) = delete;

  [[nodiscard]] Situation situation() const;
  // Returns whether all `machines` are members in the main history, and the cluster must survive it if `hazard` hits
  // them. If a limit of the fault model forbids the hazard, counts that limit.
  [[nodiscard]] bool Tolerates(Hazard hazard, const NodeSet& machines) const;
  // Returns whether `node` is in the committed membership and in every one that may still be committed.
  [[nodiscard]] bool IsInAllMemberships(NodeId node) const;
  // Returns whether a member has bootstrapped a cluster of its own, and the main history does not list that member at
  // its address.
  [[nodiscard]] bool HasUnclaimedBootstrap() const;

 private:
  [[nodiscard]] Replicas& replicas() const { return truth_.histories().main().replicas; }
  [[nodiscard]] bool IsInMainHistory(NodeId machine) const { return truth_.histories().InMain(machine); }
  void CheckEmptying(NodeId machine);

  Cluster& cluster_;
  GroundTruth& truth_;
  Roster& roster_;
  Verdict& verdict_;
  Probes& probes_;
};

}  // namespace metasrv::sim
