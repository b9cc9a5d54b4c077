#pragma once

#include <map>
#include <optional>
#include <vector>

#include "sim/cluster/cluster.h"
#include "sim/model/fault_model.h"

namespace metasrv::sim {

// What the operator knows about the machines: what it has done to their disks, and what their nodes' status last
// showed. That may be out of date, because a node that is down shows nothing.
//
// Production is the cluster that the operator has imported, or else the first one that has applied an entry. A fork of
// a majority of its directories continues it. Every other cluster is foreign.
class StatusBoard final : private ClusterObserver {
 public:
  // Both arguments must outlive this object.
  StatusBoard(io::World& world, Cluster& cluster);

  // Reads the status of every running node.
  void Refresh();

  // Returns production's last applied membership, and then those that may still be committed.
  [[nodiscard]] std::vector<Membership> Memberships() const;
  // Returns the raft address that production's node table has for `node`.
  [[nodiscard]] std::optional<Endpoint> AddressOf(NodeId node) const;
  [[nodiscard]] bool IsForeign(NodeId machine) const;
  // Returns the directory with the ids that its node has shown. Its health is kEmpty or kSound.
  [[nodiscard]] Directory DirectoryOf(NodeId machine) const;
  // Returns whether some process has completed a start with this directory.
  [[nodiscard]] bool HasServed(NodeId machine) const { return disks_.at(machine).has_served; }
  // Returns whether the directory was put back or its node has been copied, so that it may not be the node's latest.
  [[nodiscard]] bool HasOtherDirectory(NodeId machine) const;

 private:
  struct Disk {
    ClusterId cluster{};
    std::vector<Incarnation> ids{};
    bool is_imported = false;
    bool has_served = false;
    bool was_put_back = false;  // No start has completed since.
  };

  void OnMembersImported(NodeId machine, const std::vector<Entry>& entries) override;
  void OnRestored(const Restored& restored) override;
  void OnEmptied(NodeId machine, Emptying how) override;
  void OnOldDiskReturned(NodeId machine, bool has_moved) override;
  void OnCopied(NodeId original, NodeId copy) override { disks_[copy] = {.cluster = disks_.at(original).cluster}; }
  void OnNeighbourAdded(NodeId machine, std::optional<NodeId> /*beside*/) override { disks_[machine] = {}; }
  void OnRestoredItself(NodeId machine) override { disks_.at(machine) = {.is_imported = true}; }
  void OnStep(NodeId machine, server::Step step) override;
  void OnNodeStarted(NodeId machine) override;
  void OnFailure(NodeId /*machine*/, const node::Exit& /*exit*/) override { RefreshSoon(); }

  // The events above occur inside a node's step, where its status is not consistent.
  void RefreshSoon();
  void Classify(NodeId machine, const node::NodeStatus& status);
  void NoteMemberships(const node::NodeStatus& status);
  [[nodiscard]] bool IsProduction(ClusterId cluster) const;

  io::World& world_;
  Cluster& cluster_;
  std::map<NodeId, Disk> disks_;      // by machine
  std::map<NodeId, Disk> old_disks_;  // by machine: the disk that was taken out last
  bool has_imported_ = false;
  std::map<ClusterId, bool> is_production_;
  // These three are from the status of production that has applied the most.
  std::optional<LogId> applied_;
  std::optional<Membership> applied_membership_;
  std::map<NodeId, meta::Node> nodes_;
  std::map<LogId, Membership> later_memberships_;
};

}  // namespace metasrv::sim
