#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/checkers/verdict.h"
#include "sim/cluster/operator.h"
#include "sim/workload/workload.h"
#include "sim/world/options.h"

namespace metasrv::sim {

inline constexpr Property kConverges = {"the survivors recover",
                                        "When the faults end, a connected majority elects a leader, serves writes and "
                                        "reads at each of its nodes and agrees, within a "
                                        "bounded time, whatever the others are. So does a clone that has a quorum.",
                                        "docs/internals/simulation.md, One run"};

inline constexpr Property kQuiet = {"no storm", "A healthy cluster without clients sends a bounded number of messages.",
                                    "docs/internals/simulation.md, One run"};

inline constexpr Property kSettled = {"a healthy cluster keeps its leader",
                                      "Once the survivors have recovered and nobody asks anything, neither their "
                                      "leader nor their term changes, whatever the others try.",
                                      "Ongaro's thesis, §4.2.3 and §9.6"};

// Phase two of a run: chooses who lives on, ends the faults for them, and then wants service and agreement.
class Liveness {
 public:
  // Everything borrowed outlives it.
  Liveness(io::World& world, const RunOptions& options, Cluster& cluster, Operator& operator_in_charge,
           Workload& workload, Verdict& verdict, Probes& probes);

  // Heals as the options say. Requires: the nemesis has ended its faults.
  void Heal();
  // How long recovery may take. Requires: Heal() was called.
  [[nodiscard]] Duration Patience() const;
  // Asks for service anew; then Done tells whether all of it came. `on_asking` runs before each attempt.
  void AskForService(std::function<void()> on_asking);
  [[nodiscard]] bool Done() const;
  // Stops asking, and fails the run for what is missing.
  void ReportMissing();

  // Remembers who leads, then fails the run if that changed in between. Meanwhile one voter may lose its link with the
  // leader.
  void BeginQuiet();
  void EndQuiet();

  // The machines that have to serve.
  [[nodiscard]] std::vector<NodeId> Core() const;
  // The most messages that a healthy cluster may send in a second without clients.
  [[nodiscard]] std::uint64_t QuietMessagesMax() const;

 private:
  void ChooseCore();
  void SilenceOthers();
  void StartSurvivors();
  void Ask();
  void AskNode(NodeId node);
  void PerhapsDisturbFollower();
  void JudgeLogSize(NodeId machine);
  // The machines that are connected, or will be.
  [[nodiscard]] NodeSet Alive() const;
  // The machines of the clones that have to serve, by clone.
  [[nodiscard]] std::vector<NodeSet> Clones() const;
  [[nodiscard]] bool HasServed(NodeId machine) const;
  [[nodiscard]] bool LeadsToParent(const NodeSet& clone) const;
  // Each says what is missing, or nothing.
  [[nodiscard]] std::string Missing() const;
  [[nodiscard]] std::string MissingService(NodeId machine) const;
  // The node is beyond the declared size, and silent.
  [[nodiscard]] bool IsSurplus(NodeId node) const;
  [[nodiscard]] std::string MissingMembership(NodeId leader) const;
  [[nodiscard]] std::string MissingAgreement(NodeId leader, NodeId machine) const;
  [[nodiscard]] std::set<NodeId> Diverged() const;
  // Who leads, and the highest term among the survivors, for people.
  [[nodiscard]] std::string Leadership() const;

  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Operator& operator_;
  Roster& roster_ = operator_.roster();
  Judges& judges_;
  Workload& workload_;
  Verdict& verdict_;
  Probes& probes_;
  NodeSet silenced_;  // machines that stay dead, deaf or mute
  NodeSet core_;      // the nodes that have to serve
  std::function<void()> on_asking_;
  io::EventId next_ask_ = 0;
  std::optional<std::pair<NodeId, NodeId>> cut_;              // during the quiet time
  std::string leadership_;                                    // when the quiet time began
  std::uint64_t missing_entries_ = 0;                         // as above: of the leader's, at nodes that still catch up
  std::set<std::pair<NodeId, std::uint32_t>> served_writes_;  // by life: who starts again has to prove it again
  std::set<std::pair<NodeId, std::uint32_t>> served_reads_;
};

}  // namespace metasrv::sim
