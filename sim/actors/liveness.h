#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/actors/tolerance.h"
#include "sim/actors/workload/workload.h"
#include "sim/base/options.h"
#include "sim/base/verdict.h"
#include "sim/checkers/checkers.h"
#include "sim/operator/operator.h"

namespace metasrv::sim {

inline constexpr Property kConverges = {
    "the survivors recover",
    "When the faults end, a connected majority elects a leader, serves writes and reads at each of its nodes and "
    "agrees, whatever the others are. So does a clone that has a quorum.",
    "docs/internals/simulation.md, One run"};

inline constexpr Property kComesToRest = {
    "a healed cluster comes to rest",
    "Without clients, the survivors keep their leader and their term, send a bounded number of messages, and free "
    "the memory of ended watches.",
    "Ongaro's thesis, §4.2.3 and §9.6"};

// Phase two of a run: chooses who lives on, ends the faults for them, and then wants service and agreement.
class Liveness {
 public:
  // Everything borrowed outlives it.
  Liveness(io::World& world, const RunOptions& options, Cluster& cluster, Checkers& checkers,
           Operator& operator_in_charge, const Tolerance& tolerance, Workload& workload, Verdict& verdict,
           Probes& probes);

  // Heals as the options say. Requires: the nemesis has ended its faults.
  void Heal();
  // Asks for service anew, until StopAsking. `on_asking` runs before each attempt.
  void AskForService(std::function<void()> on_asking);
  void StopAsking() { world_.Cancel(next_ask_); }
  // Returns what the survivors have yet to do; empty: they have served, and they agree.
  [[nodiscard]] std::string Missing() const;

  // The leader, and the highest term among the survivors.
  [[nodiscard]] std::pair<std::optional<NodeId>, Term> Leadership() const;
  // The most messages that a healthy cluster may send in a second without clients.
  [[nodiscard]] std::uint64_t QuietMessagesMax() const;
  // Checks the figures of each survivor that are exact only at rest.
  void CheckAtRest();
  // Describes a survivor that still holds changes for watches that have ended. Returns an empty string if none does.
  [[nodiscard]] std::string FindUnfreedWatchMemory() const;

  // The machines that have to serve.
  [[nodiscard]] std::vector<NodeId> Core() const;

 private:
  void ChooseCore();
  void SilenceOthers();
  void StartSurvivors();
  void Ask();
  void AskNode(NodeId node);
  // The machines that are connected, or will be.
  [[nodiscard]] NodeSet Alive() const;
  // The machines of the clones that have to serve, by clone.
  [[nodiscard]] std::vector<NodeSet> Clones() const;
  [[nodiscard]] bool HasServed(NodeId machine) const;
  [[nodiscard]] bool LeadsToParent(const NodeSet& clone) const;
  // Each says what is missing, or nothing.
  [[nodiscard]] std::string MissingService(NodeId machine) const;
  // The node is beyond the declared size, and silent.
  [[nodiscard]] bool IsSurplus(NodeId node) const;
  [[nodiscard]] std::string MissingMembership(NodeId leader) const;
  [[nodiscard]] std::string MissingAgreement(NodeId leader, NodeId machine) const;
  [[nodiscard]] std::set<NodeId> Diverged() const;

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Checkers& checkers_;
  GroundTruth& truth_ = checkers_.truth();
  Operator& operator_;
  Roster& roster_ = operator_.roster();
  const Tolerance& tolerance_;
  const Replicas& replicas_ = truth_.histories().main().replicas;
  Workload& workload_;
  Verdict& verdict_;
  Probes& probes_;
  NodeSet silenced_;  // machines that stay dead, deaf or mute
  NodeSet core_;      // the nodes that have to serve
  std::function<void()> on_asking_;
  io::EventId next_ask_ = 0;
  std::set<std::pair<NodeId, std::uint32_t>> served_writes_;  // by life: who starts again has to prove it again
  std::set<std::pair<NodeId, std::uint32_t>> served_reads_;
};

}  // namespace metasrv::sim
