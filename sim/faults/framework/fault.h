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
#include "sim/cluster/operator.h"
#include "sim/faults/framework/fault_kind.h"
#include "sim/workload/workload.h"
#include "sim/world/options.h"
#include "sim/world/probes.h"

namespace metasrv::sim {

// What a fault may touch. All of it outlives the fault.
struct FaultContext {
  io::World& world;
  const RunOptions& options;
  Cluster& cluster;
  Operator& operator_in_charge;
  Workload& workload;
  Verdict& verdict;
  Probes& probes;
  const bool& is_active;  // false once the faults have ended
};

// What faults are made of. Every decision is drawn under the name of the fault, so that no fault changes what another
// one does.
class FaultTools {
 public:
  FaultTools(const FaultKind& kind, const FaultContext& context);
  FaultTools(const FaultTools&) = delete;
  FaultTools& operator=(const FaultTools&) = delete;

  [[nodiscard]] std::uint64_t Value(const FaultOption& option) const { return context_.options.faults[option]; }
  [[nodiscard]] std::uint64_t Rate() const { return rate_; }
  [[nodiscard]] const FaultKind& kind() const { return kind_; }

  // --- Decisions. `what` is a literal that names one of them. ---
  std::uint64_t Draw(std::string_view what, std::uint64_t low, std::uint64_t high);
  bool Chance(std::string_view what, NodeId node, std::uint64_t ppm);
  // Any machine, copies included.
  [[nodiscard]] NodeId DrawNode(std::string_view what = "victim");
  // The machines of one member, of some or of all.
  [[nodiscard]] NodeSet DrawMembers();
  // From 10 ms to 10 ms more than `max_ms`.
  [[nodiscard]] Duration DrawSpan(std::string_view what, std::uint64_t max_ms);
  // How long a cut, a pause or a slow disk lasts.
  [[nodiscard]] Duration DrawCut() { return DrawSpan("cut", context_.options.cut_max_ms); }
  // How long a node stays down.
  [[nodiscard]] Duration DrawDown() { return DrawSpan("down", context_.options.down_max_ms); }
  // Long enough for whoever is left to elect somebody.
  [[nodiscard]] Duration LongCut() const;

  // --- Time. Nothing of this happens once the faults have ended. ---
  void Later(Duration delay, std::function<void()> task);
  // Runs `task` again and again, `every_ms` apart on average.
  void Every(std::uint64_t every_ms, const std::function<void()>& task);
  // With the fault's rate as the probability, `hit` strikes `node` within the trigger delay, if it still lives then.
  void Perhaps(NodeId node, std::function<void(NodeId)> hit);

  // --- What befalls nodes ---
  // By a crash or a kill; it starts again after a while, also when the faults have ended meanwhile.
  void TakeDown(NodeId node);
  void Crash(NodeId node, Duration down);
  // As TakeDown, but it stays down.
  void Halt(NodeId node);
  // Also when the faults have ended meanwhile.
  void StartAfter(NodeId node, Duration down);
  // The node crashes and starts again with an empty disk, unless the cluster may not lose its present one.
  void Wipe(NodeId node);
  // As SIGTERM does; it starts again after a while.
  void StopGracefully(NodeId node);
  void Pause(NodeId node, Duration span);
  // Cuts every pair for which `apart` holds.
  void CutPairs(const std::function<bool(NodeId from, NodeId to)>& apart, Duration span);
  void Isolate(NodeId node) { Isolate(node, DrawCut()); }
  void Isolate(NodeId node, Duration span);
  void CutLink(NodeId one, NodeId other, Duration span);
  // Cuts `node` off while the leader purges entries that it lacks.
  void LeaveBehind(NodeId node);
  // Two sides, drawn anew; tells of each node on which it is.
  [[nodiscard]] std::function<bool(NodeId)> DrawSides();
  // The fault model demands that the cluster survives the loss of this disk.
  [[nodiscard]] bool MayLoseDisk(NodeId node) const {
    return context_.operator_in_charge.roster().Tolerates(Hazard::kLoss, {node});
  }
  // ... and the removal of this node, which serves.
  [[nodiscard]] bool MayLeave(NodeId node) const;
  [[nodiscard]] bool Leads(NodeId node) const;
  // It runs in the main history, and its state is right.
  [[nodiscard]] bool IsExportable(NodeId node) const;

  // A client writes something to this node, besides what the others do.
  void Write(NodeId node) {
    context_.workload.WriteOnce(node, [] {});
  }
  // For a while clients ask nothing but short reads, one after the other: of `node`, or of any.
  void OnlyRead(std::optional<NodeId> node, Duration span) { context_.workload.OnlyRead(node, span); }

  // Monitoring asks `node` for the reports of all members, and checks them.
  void ReadOverview(NodeId node);

  // Ends the run: what the fault did to a node broke this.
  void Broken(const Property& property, const std::string& detail) { context_.verdict.Broken(property, detail); }

  // Counts that the run has met `limit` if it `applies`, and returns `applies`.
  [[nodiscard]] bool Meets(Limit limit, bool applies) const;

  // Counts the fault, or one of its `more_probes`, and tells it in the story.
  void Hit() { Hit(kind_.name); }
  void Hit(std::string_view probe);

 private:
  struct Named {
    std::string name;
    io::DrawKind kind;
  };
  const io::DrawKind& KindOf(std::string_view what);

  const FaultKind& kind_;
  const FaultContext context_;
  const std::uint64_t rate_;
  std::map<std::string_view, std::unique_ptr<Named>> draws_;
};

// One fault of a run. It ends what it does by itself after a while, or in End.
class Fault {
 public:
  Fault(const FaultKind& kind, const FaultContext& context)
      : world_(context.world),
        options_(context.options),
        cluster_(context.cluster),
        operator_(context.operator_in_charge),
        tools_(kind, context) {}
  virtual ~Fault() = default;
  Fault(const Fault&) = delete;
  Fault& operator=(const Fault&) = delete;

  // The faults begin. By itself: strikes every so often, when the rate is in milliseconds.
  virtual void Start();
  // Its time has come, again. The rate is the mean time between two.
  virtual void Strike() {}
  // Inside a node's step: whatever happens to the node happens later.
  virtual void OnTrace(NodeId /*node*/, const TraceEvent& /*event*/) {}
  virtual void OnDiskStep(NodeId /*node*/, DiskStep /*step*/) {}
  virtual void OnServerStep(NodeId /*node*/, server::Step /*step*/) {}
  // A background job begins. Returns how much longer it takes.
  virtual Duration OnJob(NodeId /*node*/, server::Lane /*lane*/) { return {}; }
  // A piece of a snapshot is on its way, as `bytes` that may be changed.
  virtual void OnPiece(const io::Packet& /*packet*/, std::string& /*bytes*/) {}
  // A message arrives, with the bytes that it was sent with.
  virtual void OnMessage(const io::Packet& /*packet*/) {}
  // The request of a call arrives.
  virtual void OnRequest(const io::Packet& /*packet*/) {}
  // The faults end. Links, disks and paused nodes are mended for everybody.
  virtual void End() {}

 protected:
  io::World& world_;
  const RunOptions& options_;
  Cluster& cluster_;
  Operator& operator_;
  Roster& roster_ = operator_.roster();
  FaultTools tools_;
};

// The node has just become the leader.
[[nodiscard]] inline bool IsElected(const TraceEvent& event) {
  return event.kind == TraceKind::kRoleChanged && static_cast<RoleName>(event.b) == RoleName::kLeader;
}

// For FaultKind::make.
template <class Kind>
std::unique_ptr<Fault> Make(const FaultKind& kind, const FaultContext& context) {
  return std::make_unique<Kind>(kind, context);
}

}  // namespace metasrv::sim
