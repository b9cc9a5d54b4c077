// Checks who votes for whom, who is elected, and that each follower could replace its leader.
#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <utility>
#include <variant>

#include "consensus/core.h"
#include "sim/checkers/consensus/consensus_checkers.h"
#include "sim/checkers/invariants/election_dry_run.h"
#include "sim/checkers/invariants/leader_completeness.h"
#include "sim/checkers/invariants/leader_stickiness.h"
#include "sim/checkers/invariants/one_voter.h"
#include "sim/checkers/invariants/recorded_disks.h"

namespace metasrv::sim {
namespace {

class ElectionChecker final : public ConsensusChecker {
 public:
  using ConsensusChecker::ConsensusChecker;

  void OnDiskRemoved(const Replica& replica) override { stickiness_.Forget(replica.machine); }
  void OnRolledBack(const Replica& replica) override { stickiness_.Forget(replica.machine); }

  void OnTrace(const Replica& replica, const TraceEvent& event) override {
    if (event.kind != TraceKind::kVoteGranted) return;
    stickiness_.OnVote(replica.machine, Term(event.a), world_.now(), replica.core().options().election_timeout_min);
  }

  void OnMessageSent(const Replica& sender, NodeId to, const pb::PeerMessage& message) override {
    one_voter_.OnSend(sender.machine, sender.id, Incarnation(message.incarnation()), sender.membership);
    stickiness_.OnSend({sender.machine, to}, message, world_.now());
    // Only pre-votes are checked. A real vote request has waited for an fsync, and the membership may have changed
    // meanwhile.
    if (message.vote_request().pre_vote()) recorded_disks_.OnRequest(message, sender.raft->membership());
    if (!message.has_vote_response()) return;
    probes_.Hit(Probe::k_vote_checked);
    recorded_disks_.OnVote(message);
  }

  void OnDisconnect(const Replica& replica, NodeId peer) override {
    probes_.Hit(Probe::k_disconnect_seen);
    if (replica.raft == nullptr) return;
    // The node reacts to the closed connection after a short delay, during which it may answer another heartbeat.
    stickiness_.OnDisconnect(replica.machine, peer, world_.now() + replica.core().options().heartbeat_interval / 10);
  }

  void OnStep(const ReplicaStep& step) override {
    if (step.is_elected()) CheckElection(step.view);
    if (step.has_new_membership || step.has_new_role) rehearsed_.erase(step.view.machine);
    if (std::holds_alternative<Follower>(step.replica.core().role())) Rehearse(step.replica);
  }

  // A deposed leader may commit after its successor was elected.
  void OnCommitted(const NodeView& /*view*/, bool extends_history) override {
    if (!extends_history) return;
    for (const Replica& other : replicas_.all() | std::views::values) {
      if (other.raft != nullptr && other.raft->leads())
        CheckLeaderCompleteness(other.View(), replicas_.committed(), verdict_);
    }
  }

 private:
  // What decides whether a follower campaigns, beside its membership.
  struct Condition {
    std::uint32_t incarnation = 0;
    bool installs = false;
    bool is_quarantined = false;
    DiskLevel disk{};
    SpaceLevel space{};
    friend bool operator==(const Condition&, const Condition&) = default;
  };

  void CheckElection(const NodeView& leader) {
    probes_.Hit(Probe::k_elections);
    CheckLeaderCompleteness(leader, replicas_.committed(), verdict_);
    if (!HasForked(leader)) recorded_disks_.OnElected(leader);
    const auto is_slow_follower = [&](const Replica& other) {
      return other.machine != leader.machine && other.raft != nullptr && other.core().disk() == DiskLevel::kSlow;
    };
    if (std::ranges::any_of(replicas_.all() | std::views::values, is_slow_follower))
      probes_.Hit(Probe::k_slow_node_waited);
  }

  // A dry run copies the Raft state, which takes time. So each condition of a follower gets one.
  void Rehearse(const Replica& follower) {
    const RaftCore& core = follower.core();
    const Condition condition = {follower.incarnation, core.installing(), core.quarantined(), core.disk(),
                                 core.space()};
    if (std::exchange(rehearsed_[follower.machine], condition) == condition) return;
    CheckElectionDryRun(core, DryRunElection(core, follower.clock->Now()), verdict_);
  }

  OneVoter one_voter_{verdict_};
  LeaderStickiness stickiness_{verdict_};
  RecordedDisks recorded_disks_{verdict_};
  std::map<NodeId, std::optional<Condition>> rehearsed_;  // By machine, under its present membership.
};

}  // namespace

std::unique_ptr<ConsensusChecker> MakeElectionChecker(const ConsensusChecker::Context& context) {
  return std::make_unique<ElectionChecker>(context);
}

}  // namespace metasrv::sim
