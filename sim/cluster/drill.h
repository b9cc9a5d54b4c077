#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/checkers/verdict.h"
#include "sim/cluster/operator.h"
#include "sim/world/options.h"
#include "sim/world/probes.h"

namespace metasrv::sim {

inline constexpr Property kOrdersSucceed = {
    "a healed cluster obeys its operator",
    "Once a cluster has recovered, a transfer, a stop, a snapshot, a removal, a join, a move of all nodes and the loss "
    "of a directory each succeed at the first try, "
    "and a node uses room that was made on its disk.",
    "administration.md §2.2, §2.4, §2.5"};

// An operator who gives orders to a healed cluster, and waits for their effect.
class Drill {
 public:
  // Runs the world until `is_done` holds. When `patience` ends first, fails the run with `complaint`. False: the run is
  // over.
  using Await =
      std::function<bool(const std::function<bool()>& is_done, Duration patience, const std::string& complaint)>;

  // Everything borrowed outlives it.
  Drill(io::World& world, const RunOptions& options, Cluster& cluster, Operator& operator_in_charge, Probes& probes,
        Await await);

  // Draws one order and sees it through. Does nothing while a survivor still starts, or when the order fits no node.
  // `survivors`: the machines that have to serve. `join_patience`: how long a node may take to catch up. Requires: the
  // survivors have a leader and agree.
  void GiveOrder(std::vector<NodeId> survivors, Duration join_patience);

 private:
  void Transfer(NodeId leader);
  void StopLeader(NodeId leader);
  void TakeSnapshot();
  void MakeRoom();
  void RemoveDead(NodeId leader);
  void RemoveAndJoin(NodeId leader, Duration join_patience);
  void MoveAll(Duration join_patience);
  void Wipe(Duration join_patience);
  // False, of all four: the run is over.
  bool Get(NodeId machine, const std::string& target);
  // Requests `target` of `machine`, or presses `button` for `subject` on the page of any survivor.
  bool Control(NodeId machine, NodeId subject, const std::string& target, const std::string& button);
  bool Remove(NodeId leader, NodeId node);
  bool AwaitFarewell(NodeId leader, NodeId node);

  [[nodiscard]] std::string IdOf(NodeId machine) const;
  // Every node survives, and has no other machine.
  [[nodiscard]] bool IsWhole() const;
  [[nodiscard]] const Membership& MembershipAt(NodeId node) const;
  // The survivors that vote, without `other`.
  [[nodiscard]] std::vector<NodeId> VotersBeside(NodeId leader, NodeId other) const;
  [[nodiscard]] std::optional<NodeId> DrawFrom(const std::vector<NodeId>& nodes);

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Operator& operator_;
  std::vector<NodeId> survivors_;  // during an order
  Probes& probes_;
  const Await await_;
};

}  // namespace metasrv::sim
