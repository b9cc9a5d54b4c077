#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "sim/actors/operator/triage.h"
#include "sim/checkers/truth/ground_truth.h"

namespace metasrv::sim {

inline constexpr Property kAdviceIsSafe = {
    "advice is safe", "No advice gives up a directory that the cluster cannot do without.", "docs/decisions/0046"};

// The operator's inventory of the cluster under test: which machine acts as each node, and which nodes are being
// removed. That machine is called the node's member; copies and displaced originals run beside it. Faults also use the
// roster to ask the fault model whether they may strike. As the Triage of runs within the fault model, it decides by
// the ground truth.
class Roster final : public Triage {
 public:
  enum class Removal : std::uint8_t { kNone, kRequested, kDone, kRejoining };

  // Everything borrowed outlives the roster.
  Roster(io::World& world, Cluster& cluster, GroundTruth& truth, Verdict& verdict, Probes& probes);

  [[nodiscard]] NodeId MemberOf(NodeId node) const { return members_.at(node).machine; }
  // Returns the member machine of each node, ordered by node id.
  [[nodiscard]] std::vector<NodeId> Members() const;
  [[nodiscard]] bool IsMember(NodeId machine) const { return MemberOf(cluster_.NodeOf(machine)) == machine; }
  // Returns whether `node` is in the committed membership and in every one that may still be committed.
  [[nodiscard]] bool IsInAllMemberships(NodeId node) const;
  // Returns whether the machine's directory is empty, or belongs to the cluster that the clients use or to one of its
  // predecessors.
  [[nodiscard]] bool IsInMainHistory(NodeId machine) const;
  // Makes a copy the member of its node once the cluster has accepted the copy in place of the original.
  void TrackReplacements();

  // Returns the removal state of the node that runs on `machine`.
  [[nodiscard]] Removal& removal(NodeId machine) { return members_.at(cluster_.NodeOf(machine)).removal; }
  // Returns whether the node's removal was requested, and the node is not known to have rejoined.
  [[nodiscard]] bool Leaving(NodeId machine) { return removal(machine) != Removal::kNone; }
  [[nodiscard]] bool Left(NodeId machine) { return removal(machine) == Removal::kDone; }

  // --- The fault model, for the main history ---
  [[nodiscard]] Situation situation() const;
  // Returns whether all `machines` are members in the main history, and the cluster must survive it if `hazard` hits
  // them. If a limit of the fault model forbids the hazard, counts that limit.
  [[nodiscard]] bool Tolerates(Hazard hazard, const NodeSet& machines) const;
  // Returns whether a member has bootstrapped a cluster of its own, and the main history does not list that member at
  // its address.
  [[nodiscard]] bool HasUnclaimedBootstrap() const;
  // Deletes a machine that is not a member, unless the cluster may still need it.
  void Retire(NodeId machine);

  // --- Triage ---
  [[nodiscard]] bool IsInProduction(NodeId machine) const override;
  [[nodiscard]] bool IsDispensable(NodeId machine) const override;
  [[nodiscard]] bool CanRefill(NodeId /*machine*/) const override { return true; }
  [[nodiscard]] bool IsQuorumLost() const override { return false; }
  // Fails the run if the cluster needs the directory.
  void OnEmptying(NodeId machine) override;

 private:
  struct Member {
    NodeId machine;
    Removal removal = Removal::kNone;
  };

  [[nodiscard]] Replicas& replicas() const;
  // Returns whether the directory holds a vote in a membership that is committed or may still be.
  [[nodiscard]] bool MayHoldVote(NodeId machine) const;

  io::World& world_;
  Cluster& cluster_;
  GroundTruth& truth_;
  Verdict& verdict_;
  Probes& probes_;
  std::map<NodeId, Member> members_;  // by node
};

}  // namespace metasrv::sim
