#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "sim/operator/status_board.h"
#include "sim/operator/triage.h"

namespace metasrv::sim {

// The operator's inventory of the cluster under test: which machine acts as each node, and which nodes are being
// removed. That machine is called the node's member; copies and displaced originals run beside it. The roster is the
// Triage of runs within the fault model, and decides by its StatusBoard.
class Roster final : public Triage {
 public:
  enum class Removal : std::uint8_t { kNone, kRequested, kDone, kRejoining };

  // Both arguments must outlive the roster.
  Roster(io::World& world, Cluster& cluster);

  // Reads the nodes' status, and makes a copy the member of its node once the cluster has accepted it in place of the
  // original.
  void Refresh();
  [[nodiscard]] const StatusBoard& board() const { return board_; }

  [[nodiscard]] NodeId MemberOf(NodeId node) const { return members_.at(node).machine; }
  // Returns the member machine of each node, ordered by node id.
  [[nodiscard]] std::vector<NodeId> Members() const;
  [[nodiscard]] bool IsMember(NodeId machine) const { return MemberOf(cluster_.NodeOf(machine)) == machine; }

  // Returns the machine that leads the production cluster in the highest term, as the nodes' status shows it.
  [[nodiscard]] std::optional<NodeId> Leader() const;

  // Returns the removal state of the node that runs on `machine`.
  [[nodiscard]] Removal& removal(NodeId machine) { return members_.at(cluster_.NodeOf(machine)).removal; }
  // Returns whether the node's removal was requested, and the node is not known to have rejoined.
  [[nodiscard]] bool Leaving(NodeId machine) { return removal(machine) != Removal::kNone; }
  [[nodiscard]] bool Left(NodeId machine) { return removal(machine) == Removal::kDone; }

  // Deletes a machine that is not a member, unless the status shows that the cluster may still need it.
  void Retire(NodeId machine);
  // `listener` is called before the operator empties a directory on advice.
  void SetEmptyingListener(std::function<void(NodeId machine)> listener) { on_emptying_ = std::move(listener); }

  // --- Triage ---
  [[nodiscard]] bool IsInProduction(NodeId machine) const override;
  [[nodiscard]] bool IsForeign(NodeId machine) const override { return board_.IsForeign(machine); }
  [[nodiscard]] bool IsDispensable(NodeId machine) const override;
  [[nodiscard]] bool CanRefill(NodeId /*machine*/) const override { return true; }
  [[nodiscard]] bool IsQuorumLost() const override { return false; }
  void OnEmptying(NodeId machine) override { on_emptying_(machine); }

 private:
  struct Member {
    NodeId machine;
    Removal removal = Removal::kNone;
  };

  io::World& world_;
  Cluster& cluster_;
  StatusBoard board_;
  std::map<NodeId, Member> members_;  // by node
  std::function<void(NodeId machine)> on_emptying_;
};

}  // namespace metasrv::sim
