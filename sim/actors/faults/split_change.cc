#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kSelfRemovalPpm = 800'000;

class SplitChange final : public Fault {
 public:
  using Fault::Fault;
  // At this event, the membership entry has neither left the leader nor reached the leader's disk.
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind != TraceKind::kMembershipAppended || !tools_.Leads(node)) return;
    // A leader rarely appends its own removal, so that case gets a much higher probability.
    const bool leaves = !cluster_.Find(node)->raft().membership().IsVoter(cluster_.NodeOf(node));
    if (!tools_.Chance("chance", node, leaves ? kSelfRemovalPpm : tools_.Rate())) return;
    tools_.Hit();
    switch (tools_.Draw("who", 0, 3)) {
      case 0: return KeepFromLeader(node);
      case 1: return KeepFromSome(node);
      case 2: return tools_.Isolate(node, tools_.FailoverTime());
      default: tools_.Isolate(node, tools_.FailoverTime()); return CrashSoon(node);
    }
  }

 private:
  // Returns a time that is long enough for a message to arrive and for a write to become durable.
  [[nodiscard]] Duration ReplicationTime() const {
    return Duration::Micros(static_cast<std::int64_t>(2 * (options_.delay_max_us + options_.sync_max_us)));
  }
  void CrashSoon(NodeId leader) {
    tools_.Later(ReplicationTime(),
                 [this, leader] { tools_.Crash(leader, tools_.DrawDuration("down", options_.election_max_ms)); });
  }
  void KeepFromLeader(NodeId leader) {
    io::SimDisk& disk = cluster_.machine(leader).disk();
    disk.SetStalled(true);
    CrashSoon(leader);
    tools_.Later(ReplicationTime(), [&disk] { disk.SetStalled(false); });
  }
  void KeepFromSome(NodeId leader) {
    const auto is_left_out = tools_.DrawSides();
    tools_.CutPairs([&](NodeId from, NodeId to) { return from == leader && is_left_out(to); }, ReplicationTime());
    CrashSoon(leader);
  }
};

}  // namespace

extern const FaultKind k_split_change = {
    .name = "split_change",
    .group = FaultGroup::kTriggered,
    .line =
        "a new membership reaches only its leader, only the followers, or some of them; the leader is cut off or goes "
        "down for a while",
    .options = {PpmPerEvent("split_change_ppm", 200'000, 100'000, 700'000)},
    .themes = {Theme::kMemberships, Theme::kDisks},
    .make = Make<SplitChange>,
};

}  // namespace metasrv::sim
