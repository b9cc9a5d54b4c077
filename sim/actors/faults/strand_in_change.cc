#include <optional>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

// The isolated leader accepts this many writes before it is asked for the removal. No other node gets them.
constexpr int kWrites = 5;

class StrandInChange final : public Fault {
 public:
  using Fault::Fault;
  void Start() override {
    Fault::Start();
    tools_.Every(tools_.Rate(), [this] { RemoveBeforeCut(); });
  }
  void Strike() override {
    const auto leader = truth_.Leader();
    const NodeId leaving = tools_.DrawNode("leaving");
    if (stranded_ || !leader || leaving == *leader || !tools_.MayLeave(leaving)) return;
    stranded_ = *leader;
    SetCut(true);
    for (int i = 0; i < kWrites; ++i) tools_.Write(*stranded_);
    tools_.Later(tools_.DrawDuration("writes", 20), [this, leaving] {
      if (!stranded_ || !cluster_.Running(*stranded_) || !tolerance_.Tolerates(Hazard::kRemoval, {leaving})) return;
      // The node may have restarted since the strike.
      if (tools_.ReachesLimit(Limit::kRemovalDuringStart, cluster_.StepOf(leaving) && !cluster_.Ready(leaving))) return;
      tools_.Hit();
      operator_.Leave(leaving, *stranded_);
    });
    tools_.Later(tools_.FailoverTime() * 4, [this] { Release(); });
  }
  void OnTrace(NodeId node, const TraceEvent& event) override {
    if (stranded_ && node != *stranded_ && IsElected(event)) LetOthersPurge();
    if (event.kind != TraceKind::kMembershipAppended || node != leader_to_strand_ || stranded_) return;
    leader_to_strand_.reset();
    stranded_ = node;
    SetCut(true);
    tools_.Later(tools_.FailoverTime() * 4, [this] { Release(); });
  }
  void OnDiskStep(NodeId node, DiskStep step) override {
    if (step != DiskStep::kInstallBegun || !cluster_.Running(node)) return;
    const Raft& raft = cluster_.Find(node)->raft();
    if (EndOf(raft.membership_id()) > raft.commit_end()) tools_.Hit("membership_overtaken");
  }

 private:
  // Requests a removal from a leader that is still connected. A leader begins a removal only after the other voters
  // have responded, so OnTrace isolates this leader once it appends the membership.
  void RemoveBeforeCut() {
    const auto leader = truth_.Leader();
    const NodeId leaving = tools_.DrawNode("leaving_uncut");
    if (stranded_ || !leader || leaving == *leader || !tools_.MayLeave(leaving)) return;
    tools_.Hit();
    leader_to_strand_ = leader;
    operator_.Leave(leaving, *leader);
  }

  // Makes the other nodes take snapshots and purge their logs. That happens right after their first commit, so that the
  // snapshots do not extend beyond the stranded leader's log.
  void LetOthersPurge() {
    const Duration commit = tools_.DrawDuration("commit", 30);
    tools_.Later(commit, [this] {
      for (const NodeId id : cluster_.ids()) {
        if (id != stranded_ && cluster_.Running(id) && !world_.Paused(id)) cluster_.Find(id)->TriggerSnapshot();
      }
    });
    tools_.Later(commit + tools_.DrawDuration("purge", 60), [this] { Release(); });
  }

  void Release() {
    if (!stranded_) return;
    SetCut(false);
    stranded_.reset();
  }

  // Also delays the messages that the stranded leader has just sent.
  void SetCut(bool cut) {
    io::SimNetwork& network = cluster_.network();
    network.Isolate(*stranded_, cut);
    for (const NodeId other : cluster_.ids()) {
      if (other != *stranded_) network.ClogOneWay(*stranded_, other, cut);
    }
  }

  std::optional<NodeId> stranded_;
  std::optional<NodeId> leader_to_strand_;  // It is isolated as soon as it appends a membership.
};

}  // namespace

extern const FaultKind k_strand_in_change = {
    .name = "strand_in_change",
    .group = FaultGroup::kOperators,
    .line =
        "a leader is cut off before or while it removes a node, and comes back when the others have purged their logs",
    .options = {EveryMs("strand_in_change_every_ms", 150'000, 600, 3000)},
    .more_probes = {"membership_overtaken"},
    .themes = {Theme::kMemberships, Theme::kSnapshots},
    .prepare = [](OptionDraws&, RunOptions& o) { o.keep_logs = 0; },
    .make = Make<StrandInChange>,
};

}  // namespace metasrv::sim
