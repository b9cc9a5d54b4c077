#pragma once

#include <functional>
#include <list>
#include <memory>
#include <vector>

#include "io/sim/sim_machine.h"
#include "node/node.h"
#include "sim/cluster/cluster.h"
#include "sim/cluster/observed_log_store.h"
#include "sim/cluster/observed_state_store.h"

namespace metasrv::sim {

// Processes that run with copies of data directories beside the originals, at addresses of their own, as cloned
// machines do. Each ends by itself, or takes the place of an original that was down; then the operator keeps the copy.
// None outlives the faults: who recovers from them must be able to count on everybody that is counted on.
class Copies {
 public:
  // Everything borrowed outlives the copies.
  Copies(io::World& world, Cluster& cluster, Judges& judges, Probes& probes);
  ~Copies();
  Copies(const Copies&) = delete;
  Copies& operator=(const Copies&) = delete;

  // Copies the directories of `ids` as they are now, and starts a process with each.
  void Start(const std::vector<NodeId>& ids);
  void EndAll();

 private:
  // Speaks for the machine, not for the node whose id its process has.
  class Trace final : public TraceSink {
   public:
    Trace(io::World& world, NodeId machine) : trace_(world), machine_(machine) {}
    void Emit(NodeId, const TraceEvent& event) override {
      trace_.Emit(machine_, event);
      const bool campaigns =
          event.kind == TraceKind::kRoleChanged && event.b == static_cast<std::uint64_t>(RoleName::kCandidate);
      if (campaigns && on_campaign) on_campaign();
    }

    std::function<void()> on_campaign;

   private:
    io::SimTrace trace_;
    NodeId machine_;
  };
  struct Copy {
    NodeId of;
    Trace trace;
    std::unique_ptr<io::SimMachine> machine;
    std::unique_ptr<ObservedLogStore> log_store;
    std::unique_ptr<ObservedStateStore> state_store;
    std::unique_ptr<node::Node> node;
    Incarnation name;   // of its disk
    bool kept = false;  // in the original's machine
  };

  Copy& Add(NodeId of);
  void Run(Copy& copy, std::vector<Endpoint> join);
  void End(Copy& copy);
  // A copy that the cluster counts on, alive or not, is worth more than the original.
  void Look();
  [[nodiscard]] bool IsCountedOn(const Copy& copy);

  io::World& world_;
  Cluster& cluster_;
  Judges& judges_;
  Probes& probes_;
  std::list<Copy> copies_;
};

}  // namespace metasrv::sim
