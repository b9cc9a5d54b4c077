#include <optional>

#include "consensus/core.h"
#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

// This time is usually enough for an entry to reach the followers, or for a new leader to apply its first entry.
constexpr Duration kReplication = Duration::Millis(20);

class OvertakeLeader final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const std::optional<NodeId> leader = truth_.Leader();
    if (deposed_ || !leader) return;
    tools_.Hit();
    deposed_ = leader;
    for (const NodeId other : Without(cluster_.ids(), *leader)) cluster_.network().CutOneWay(other, *leader);
    tools_.Write(*leader);
    const std::uint64_t strike = ++strikes_;
    tools_.Later(kReplication, [this, leader] {
      SetCut(true);
      if (cluster_.Running(*leader)) tools_.Write(*leader);
    });
    tools_.Later(tools_.FailoverTime() * 2, [this, strike] {
      if (strike == strikes_) Release();
    });
  }
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (!deposed_ || !IsElected(event)) return;
    tools_.Later(kReplication, [this, node] {
      if (tools_.Leads(node) && !world_.Paused(node)) cluster_.Find(node)->TriggerSnapshot();
    });
  }
  void OnDiskStep(NodeId node, DiskStep step) override {
    if (step == DiskStep::kInstallBegun) {
      tools_.Later(Duration(), [this, node] {
        if (cluster_.Running(node) && cluster_.Find(node)->status().proposals_pending > 0)
          tools_.Hit("install_with_writes_waiting");
      });
    }
    if (!deposed_ || step != DiskStep::kPurge || node == deposed_ || !tools_.Leads(node)) return;
    const RaftCore& core = cluster_.Find(node)->raft().core();
    if (core.log().purged().value_or(LogId()).term != core.hard_state().term) return;
    tools_.Later(Duration(), [this] { Release(); });
  }

 private:
  void SetCut(bool is_cut) {
    if (!deposed_) return;
    for (const NodeId other : Without(cluster_.ids(), *deposed_))
      cluster_.network().CutBothWays(*deposed_, other, is_cut);
  }
  void Release() {
    SetCut(false);
    deposed_.reset();
  }

  std::optional<NodeId> deposed_;
  std::uint64_t strikes_ = 0;
};

}  // namespace

extern const FaultKind k_overtake_leader = {
    .name = "overtake_leader",
    .group = FaultGroup::kRecurring,
    .line =
        "a leader is cut off with a write that the followers have and one that they lack, until its successor has "
        "purged the entries of its term",
    .options = {EveryMs("overtake_leader_every_ms", 60'000, 300, 1500)},
    .more_probes = {"install_with_writes_waiting"},
    .prepare = [](OptionDraws& /*draw*/, RunOptions& o) { o.keep_logs = 0; },
    .make = Make<OvertakeLeader>,
};

}  // namespace metasrv::sim
