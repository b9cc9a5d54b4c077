#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "sim/cluster/cluster.h"

namespace metasrv::sim {

inline constexpr Property kAdviceIsSafe = {
    "advice is safe", "No advice gives up a directory that the cluster cannot do without.", "docs/decisions/0046"};

// The inventory of the cluster under test: which machine is each node, and which nodes are to leave. That machine is
// the node's member; copies and displaced originals run beside it. The roster also puts the fault model's questions.
class Roster {
 public:
  enum class Removal : std::uint8_t { kNone, kRequested, kDone, kRejoining };

  // Everything borrowed outlives the roster.
  Roster(io::World& world, Cluster& cluster, Verdict& verdict, Probes& probes);

  [[nodiscard]] NodeId MemberOf(NodeId node) const { return members_.at(node).machine; }
  // In the order of their nodes.
  [[nodiscard]] std::vector<NodeId> Members() const;
  [[nodiscard]] bool IsMember(NodeId machine) const { return MemberOf(cluster_.NodeOf(machine)) == machine; }
  // Every possible membership has `node`.
  [[nodiscard]] bool IsListed(NodeId node) const;
  // Its directory is empty, or of the cluster that the clients use or of one that this continues.
  [[nodiscard]] bool IsOurs(NodeId machine) const;
  // It runs, bound to the present id of that cluster.
  [[nodiscard]] bool IsInProduction(NodeId machine) const;
  // Takes note of copies that the cluster has taken in.
  void FollowExchanges();

  // Of the node that runs on `machine`.
  [[nodiscard]] Removal& removal(NodeId machine) { return members_.at(cluster_.NodeOf(machine)).removal; }
  // Its removal was requested, and it is not known to be back.
  [[nodiscard]] bool Leaving(NodeId machine) { return removal(machine) != Removal::kNone; }
  [[nodiscard]] bool Left(NodeId machine) { return removal(machine) == Removal::kDone; }

  // --- The fault model, for the main history ---
  [[nodiscard]] Situation situation() const;
  // All `machines` are members in the main history, and it must survive `hazard` for them. Counts the limit that
  // would be reached otherwise.
  [[nodiscard]] bool Tolerates(Hazard hazard, const NodeSet& machines) const;
  // A member has bootstrapped a cluster of its own, and the main history does not list it at its address.
  [[nodiscard]] bool HasUnclaimedBootstrap() const;
  // Deletes a machine that is no member, unless the cluster may still need it.
  void Retire(NodeId machine);
  // The operator is about to empty the directory, on advice.
  void CheckEmptying(NodeId machine);

 private:
  struct Member {
    NodeId machine;
    Removal removal = Removal::kNone;
  };

  [[nodiscard]] Judges& checkers() const;
  // The directory holds a vote in some possible membership.
  [[nodiscard]] bool MayHoldVote(NodeId machine) const;

  io::World& world_;
  Cluster& cluster_;
  Verdict& verdict_;
  Probes& probes_;
  std::map<NodeId, Member> members_;  // by node
};

}  // namespace metasrv::sim
