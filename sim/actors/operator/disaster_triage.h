#pragma once

#include <optional>

#include "sim/actors/operator/triage.h"
#include "sim/checkers/disaster/write_copies.h"

namespace metasrv::sim {

// The Triage of a disaster run. Any cluster id may be lost there, so the operator keeps the one whose
// leader has the most voters. Until Begin it gives nothing up.
class DisasterTriage final : public Triage {
 public:
  // All arguments must outlive this object.
  DisasterTriage(io::World& world, Cluster& cluster, WriteCopies& copies)
      : world_(world), cluster_(cluster), copies_(copies) {}

  // All machines run from now on, so whatever is still missing is lost for good.
  void Begin();
  // Returns whether all machines serve in one cluster, and have applied the leader's whole log.
  [[nodiscard]] bool IsOver() const;
  // Returns whether the first node runs a cluster of its own, and the leader's membership does not list it.
  [[nodiscard]] bool HasUnclaimedBootstrap() const;
  [[nodiscard]] bool has_restored() const { return has_restored_; }

  [[nodiscard]] bool IsInProduction(NodeId machine) const override;
  [[nodiscard]] bool IsForeign(NodeId /*machine*/) const override { return false; }
  [[nodiscard]] bool IsDispensable(NodeId machine) const override;
  [[nodiscard]] bool CanRefill(NodeId machine) const override { return Leader() && !Serves(machine); }
  [[nodiscard]] bool IsQuorumLost() const override;
  void OnSaved(NodeId machine) override { copies_.OnSavedByOperator(machine); }
  void OnEmptying(NodeId /*machine*/) override { copies_.Audit(); }
  void OnRestoring() override;

 private:
  // Looks for a leader, and audits the copies of the writes. Repeats periodically.
  void Poll();
  [[nodiscard]] std::optional<NodeId> Leader() const;
  // Returns whether `machine` is a ready member that follows the leader.
  [[nodiscard]] bool Serves(NodeId machine) const;

  io::World& world_;
  Cluster& cluster_;
  WriteCopies& copies_;
  std::optional<Instant> leader_seen_at_;  // This is nullopt before Begin.
  bool has_restored_ = false;
};

}  // namespace metasrv::sim
