#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "sim/cluster/cluster.h"
#include "sim/operator/triage.h"

namespace metasrv::sim {

// The Triage of a disaster run. Any cluster id may be lost there, so the operator keeps the one whose
// leader has the most voters. Until Begin it gives nothing up.
class DisasterTriage final : public Triage {
 public:
  // Tells a checker what the operator does. Nothing flows back.
  struct Witness {
    std::function<void()> on_look;  // The operator looks at the cluster, and may then destroy data.
    std::function<void(NodeId machine)> on_saved;
  };

  // `world` and `cluster` must outlive this object.
  DisasterTriage(io::World& world, Cluster& cluster, Witness witness)
      : world_(world), cluster_(cluster), witness_(std::move(witness)) {}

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
  void OnSaved(NodeId machine) override { witness_.on_saved(machine); }
  void OnEmptying(NodeId /*machine*/) override { witness_.on_look(); }
  void OnRestoring() override;

 private:
  // Looks for a leader, and repeats that periodically.
  void Poll();
  [[nodiscard]] std::optional<NodeId> Leader() const;
  // Returns whether `machine` is a ready member that follows the leader.
  [[nodiscard]] bool Serves(NodeId machine) const;

  io::World& world_;
  Cluster& cluster_;
  const Witness witness_;
  std::optional<Instant> leader_seen_at_;  // This is nullopt before Begin.
  bool has_restored_ = false;
};

}  // namespace metasrv::sim
