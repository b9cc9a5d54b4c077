#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kMostlyPpm = 800'000;

class SplitChange final : public Fault {
 public:
  using Fault::Fault;
  // The entry has neither left the leader nor reached its disk yet.
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (event.kind != TraceKind::kMembershipAppended || !tools_.Leads(node)) return;
    // A leader that appends its own removal is too rare to pass up.
    const bool leaves = !cluster_.Find(node)->raft().membership().IsVoter(node);
    if (!tools_.Chance("chance", node, leaves ? kMostlyPpm : tools_.Rate())) return;
    tools_.Hit();
    switch (tools_.Draw("who", 0, 3)) {
      case 0: return KeepFromLeader(node);
      case 1: return KeepFromSome(node);
      case 2: return tools_.Isolate(node, tools_.LongCut());
      default: tools_.Isolate(node, tools_.LongCut()); return CrashSoon(node);
    }
  }

 private:
  // Until a message has arrived, or a write is durable.
  [[nodiscard]] Duration Trip() const {
    return Duration::Micros(static_cast<std::int64_t>(2 * (options_.delay_max_us + options_.sync_max_us)));
  }
  void CrashSoon(NodeId leader) {
    tools_.Later(Trip(), [this, leader] { tools_.Crash(leader, tools_.DrawSpan("down", options_.election_max_ms)); });
  }
  void KeepFromLeader(NodeId leader) {
    io::SimDisk& disk = cluster_.machine(leader).disk();
    disk.SetStalled(true);
    CrashSoon(leader);
    tools_.Later(Trip(), [&disk] { disk.SetStalled(false); });
  }
  void KeepFromSome(NodeId leader) {
    const auto is_left_out = tools_.DrawSides();
    tools_.CutPairs([&](NodeId from, NodeId to) { return from == leader && is_left_out(to); }, Trip());
    CrashSoon(leader);
  }
};

}  // namespace

extern const FaultKind k_split_change = {
    .name = "split_change",
    .group = FaultGroup::kOnState,
    .line =
        "a new membership reaches only its leader, only the followers, or some of them; the leader is cut off or goes "
        "down for a while",
    .options = {AtEach("split_change_ppm", 200'000, 100'000, 700'000)},
    .themes = {Theme::kMemberships, Theme::kDisks},
    .make = Make<SplitChange>,
};

}  // namespace metasrv::sim
