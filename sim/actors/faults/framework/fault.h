#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/trace.h"
#include "sim/actors/tolerance.h"
#include "sim/actors/workload/workload.h"
#include "sim/base/fault_kind.h"
#include "sim/base/options.h"
#include "sim/base/probes.h"
#include "sim/operator/operator.h"

namespace metasrv::sim {

// The parts of a run that a fault may use. All of them outlive the fault.
struct FaultContext {
  io::World& world;
  const RunOptions& options;
  Cluster& cluster;
  Checkers& checkers;
  Operator& operator_in_charge;
  const Tolerance& tolerance;
  Workload& workload;
  Verdict& verdict;
  Probes& probes;
  const bool& is_active;  // false once the faults have ended
};

// The building blocks of faults: random draws, timers, and actions on nodes and links. Every draw is keyed by the name
// of the fault, so that enabling one fault does not change the decisions of another.
class FaultTools {
 public:
  FaultTools(const FaultKind& kind, const FaultContext& context);
  FaultTools(const FaultTools&) = delete;
  FaultTools& operator=(const FaultTools&) = delete;

  [[nodiscard]] std::uint64_t Value(const FaultOption& option) const { return context_.options.faults[option]; }
  // Returns the value of the fault's first option: a mean interval in milliseconds, a probability in ppm, or a count.
  [[nodiscard]] std::uint64_t Rate() const { return rate_; }
  [[nodiscard]] const FaultKind& kind() const { return kind_; }

  // --- Random decisions. `what` is a string literal that names the decision. ---
  std::uint64_t Draw(std::string_view what, std::uint64_t low, std::uint64_t high);
  bool Chance(std::string_view what, NodeId node, std::uint64_t ppm);
  // Draws any machine, including copies.
  [[nodiscard]] NodeId DrawNode(std::string_view what = "victim");
  // Draws the machines of one member, of some members or of all.
  [[nodiscard]] NodeSet DrawMembers();
  // Draws a duration between 10 ms and `max_ms` + 10 ms.
  [[nodiscard]] Duration DrawDuration(std::string_view what, std::uint64_t max_ms);
  // Draws how long a partition, a pause or a slow disk lasts.
  [[nodiscard]] Duration DrawFaultDuration() { return DrawDuration("cut", context_.options.cut_max_ms); }
  // Draws how long a node stays down.
  [[nodiscard]] Duration DrawDowntime() { return DrawDuration("down", context_.options.down_max_ms); }
  // Returns a time that is long enough for the remaining nodes to elect a new leader.
  [[nodiscard]] Duration FailoverTime() const;

  // --- Timers. No task runs once the fault phase has ended. ---
  void Later(Duration delay, std::function<void()> task);
  // Runs `task` repeatedly, with a mean interval of `every_ms`.
  void Every(std::uint64_t every_ms, const std::function<void()>& task);
  // With the fault's rate as the probability, calls `hit` for `node` after a short random delay, unless the node's
  // process has ended by then.
  void MaybeTrigger(NodeId node, std::function<void(NodeId)> hit);

  // --- Actions on nodes and links ---
  // Crashes or kills the node, and restarts it after a random time, even if the fault phase has ended by then.
  void TakeDown(NodeId node);
  void Crash(NodeId node, Duration down);
  // Crashes or kills the node, and does not restart it.
  void Halt(NodeId node);
  // Starts the node after `down`, even if the fault phase has ended by then.
  void StartAfter(NodeId node, Duration down);
  // Restarts the node with an empty disk, unless the fault model forbids the loss of its disk.
  void Wipe(NodeId node);
  // Sends SIGTERM, and restarts the node after a random time.
  void StopGracefully(NodeId node);
  void Pause(NodeId node, Duration span);
  // For `span`, cuts every directed link for which `apart` returns true.
  void CutPairs(const std::function<bool(NodeId from, NodeId to)>& apart, Duration span);
  void Isolate(NodeId node) { Isolate(node, DrawFaultDuration()); }
  void Isolate(NodeId node, Duration span);
  void CutLink(NodeId one, NodeId other, Duration span);
  // Isolates `node` while the leader purges entries that the node lacks, so that it will need a snapshot.
  void LeaveBehind(NodeId node);
  // Splits the machines into two random groups. The returned function tells which group a machine is in.
  [[nodiscard]] std::function<bool(NodeId)> DrawSides();
  // Returns whether the fault model requires the cluster to survive the loss of this node's disk.
  [[nodiscard]] bool MayLoseDisk(NodeId node) const { return context_.tolerance.Tolerates(Hazard::kLoss, {node}); }
  // Returns whether the node is ready, and the fault model requires the cluster to survive its removal.
  [[nodiscard]] bool MayLeave(NodeId node) const;
  [[nodiscard]] bool Leads(NodeId node) const;
  // Returns whether the node runs in the main history, and its state is not corrupt.
  [[nodiscard]] bool IsExportable(NodeId node) const;

  // Sends one write to `node`, in addition to the regular workload.
  void Write(NodeId node) {
    context_.workload.WriteOnce(node, [] {});
  }
  // For `span`, clients send only short reads, back to back, to `node` or, without one, to any node.
  void OnlyRead(std::optional<NodeId> node, Duration span) { context_.workload.OnlyRead(node, span); }

  // Gives `leader` the request to transfer its leadership at once, to `successor` or to a node of its choice.
  void Transfer(NodeId leader, std::optional<NodeId> successor = std::nullopt);

  // Requests the cluster overview from `node`, as monitoring would, and checks it.
  void ReadOverview(NodeId node);

  // Fails the run, because a node has violated `property` under this fault.
  void Broken(const Property& property, const std::string& detail) { context_.verdict.Broken(property, detail); }

  // Returns `applies`. If it is true, also counts that the run has reached this limit of the fault model.
  [[nodiscard]] bool ReachesLimit(Limit limit, bool applies) const;

  // Counts that the fault has struck, or counts one of its `more_probes`, and notes that in the run's story.
  void Hit() { Hit(kind_.name); }
  void Hit(std::string_view probe);

 private:
  // A DrawKind, with the storage for its name.
  struct NamedDrawKind {
    std::string name;
    io::DrawKind kind;
  };
  const io::DrawKind& KindOf(std::string_view what);

  const FaultKind& kind_;
  const FaultContext context_;
  const std::uint64_t rate_;
  std::map<std::string_view, std::unique_ptr<NamedDrawKind>> draws_;
};

// The base class of all faults. The Nemesis calls the hooks of each fault that is enabled in a run. A fault undoes its
// effects by itself after a while, or in End.
class Fault {
 public:
  Fault(const FaultKind& kind, const FaultContext& context)
      : world_(context.world),
        options_(context.options),
        cluster_(context.cluster),
        checkers_(context.checkers),
        operator_(context.operator_in_charge),
        tolerance_(context.tolerance),
        tools_(kind, context) {}
  virtual ~Fault() = default;
  Fault(const Fault&) = delete;
  Fault& operator=(const Fault&) = delete;

  // Called when the fault phase begins. By default, schedules Strike repeatedly if the fault's rate is an interval.
  virtual void Start();
  // Injects a recurring fault once. The fault's rate is the mean time between two calls.
  virtual void Strike() {}
  // These hooks run inside a node's step, so an action that stops the node must be deferred with FaultTools::Later.
  virtual void OnTrace(NodeId /*node*/, const TraceEvent& /*event*/) {}
  virtual void OnDiskStep(NodeId /*node*/, DiskStep /*step*/) {}
  virtual void OnServerStep(NodeId /*node*/, server::Step /*step*/) {}
  // Called when a background job begins. Returns the extra time that the job takes.
  virtual Duration OnJob(NodeId /*node*/, server::Lane /*lane*/) { return {}; }
  // Called for a snapshot chunk in flight. The fault may modify `bytes`.
  virtual void OnSnapshotChunk(const io::Packet& /*packet*/, std::string& /*bytes*/) {}
  // Called when a message arrives. `packet` has the bytes as they were sent.
  virtual void OnMessage(const io::Packet& /*packet*/) {}
  // Called when the request of a call arrives.
  virtual void OnRequest(const io::Packet& /*packet*/) {}
  // Called when the fault phase ends. The Nemesis itself repairs all links and disks, and resumes paused nodes.
  virtual void End() {}

 protected:
  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Checkers& checkers_;
  GroundTruth& truth_ = checkers_.truth();
  Operator& operator_;
  Roster& roster_ = operator_.roster();
  const Tolerance& tolerance_;
  FaultTools tools_;
};

// The factory function for FaultKind::make.
template <class Kind>
std::unique_ptr<Fault> Make(const FaultKind& kind, const FaultContext& context) {
  return std::make_unique<Kind>(kind, context);
}

}  // namespace metasrv::sim
