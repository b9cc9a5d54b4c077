// Checks what nodes send and acknowledge, what leaders believe of their followers, and what they commit.
#include <array>
#include <map>
#include <variant>

#include "consensus/core.h"
#include "sim/checkers/consensus/consensus_checkers.h"
#include "sim/checkers/invariants/append_windows.h"
#include "sim/checkers/invariants/commit_rule.h"
#include "sim/checkers/invariants/fresh_ids.h"
#include "sim/checkers/invariants/leader_steps.h"
#include "sim/checkers/invariants/match_truth.h"
#include "sim/checkers/invariants/profile_truth.h"
#include "sim/checkers/invariants/promises.h"

namespace metasrv::sim {
namespace {

class ReplicationChecker final : public ConsensusChecker {
 public:
  using ConsensusChecker::ConsensusChecker;

  void OnDied(const Replica& replica) override { promises_.OnCrashed(replica.machine); }
  void OnDiskRemoved(const Replica& replica) override {
    match_truth_.ForgetEverywhere(replica.id);
    promises_.OnCrashed(replica.machine);
    windows_.erase(replica.machine);
  }
  void OnRolledBack(const Replica& replica) override { match_truth_.Forgive(replica.id); }
  void OnLogIssued(const Replica& replica, const io::LogBatch& /*batch*/, const LogOutline* before) override {
    if (before != nullptr) promises_.OnWrite(replica.machine, replica.disk.issued());
  }
  void OnTrace(const Replica& replica, const TraceEvent& event) override {
    if (event.kind == TraceKind::kRoleChanged) windows_.erase(replica.machine);
  }

  void OnMessageSent(const Replica& sender, NodeId to, const pb::PeerMessage& message) override {
    fresh_ids_.OnSend(sender.machine, sender.incarnation, message);
    if (message.has_append_request()) return OnAppendSent(sender, message);
    if (!message.has_vote_response() && !message.has_append_response() && !message.has_snapshot_ack()) return;
    const Log* leader_log = replicas_.LeaderLog(to, Term(message.append_response().term()));
    if (message.has_snapshot_ack()) probes_.Hit(Probe::k_snapshot_ack_checked);
    if (message.has_append_response()) {
      probes_.Hit(Probe::k_ack_checked);
      if (leader_log != nullptr) windows_[to].OnReceipt(sender.id, LogIndex(message.append_response().received_end()));
    }
    promises_.OnSend(sender.machine, message, sender.disk, leader_log);
  }

  void OnReplySent(const Replica& sender, std::string_view bytes) override {
    pb::ForwardReply reply;
    if (!reply.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) || !reply.has_process()) return;
    if (sender.own_fork && !sender.disk.SurvivesCrash(*sender.own_fork) && reply.process().has_fork())
      verdict_.Broken(kLeadDurable, Name(sender.machine) + " announces a fork that a crash can take back");
    if (sender.raft != nullptr && reply.has_survey()) CheckProfile(sender.View(), reply.process(), verdict_);
  }

  void OnStep(const ReplicaStep& step) override {
    const NodeView& view = step.view;
    CheckBeliefs(step.replica, view);
    if (view.commit_end <= replicas_.committed_end()) return;
    const auto last = view.log->IdAt(view.commit_end.Prev());
    const std::array memberships = {step.earlier_membership, *view.membership};
    commit_rule_.OnRaised(view, last && replicas_.LeaderOf(last->term) == view.machine, memberships);
  }

  void OnCommitted(const NodeView& view, bool /*extends_history*/) override {
    commit_rule_.OnBelieved(view, replicas_.committed().LeaderAt(view.commit_end.Prev()));
  }

 private:
  void OnAppendSent(const Replica& sender, const pb::PeerMessage& message) {
    const auto& request = message.append_request();
    const Term term(request.term());
    if (request.entries_size() > 0 && replicas_.LeaderLog(sender.machine, term) != nullptr) {
      const NodeId peer(message.to());
      const LogIndex begin(request.has_prev() ? request.prev().index() + 1 : 0);
      const LogIndex end(begin.value() + request.entries_size());
      windows_[sender.machine].OnSent(sender.core(), peer, begin, end, verdict_);
      CheckEntriesSent(sender.View(), peer, verdict_);
      CheckRemovalHeldBack(sender.core(), peer, end, verdict_);
    }
    // Replicas checks the first entries of a fork when they are stored.
    if (!sender.own_fork || sender.own_fork->term != term) promises_.OnSend(sender.id, message, sender.disk, nullptr);
  }

  void CheckBeliefs(const Replica& replica, const NodeView& view) {
    const auto* leader = std::get_if<Leader>(&replica.core().role());
    if (leader == nullptr) return match_truth_.Forget(replica.machine);
    match_truth_.KeepOnly(replica.machine, leader->tracker.peers());
    for (const auto& [id, progress] : leader->tracker.peers()) {
      if (leader->tracker.IsGone(id)) {
        match_truth_.Forget(replica.machine, id);
      } else if (const DiskLedger* disk = replicas_.DiskOf(id, progress.incarnation())) {
        match_truth_.OnBelief(view, id, progress.match_end(), *disk, progress.incarnation());
      }
    }
  }

  Promises promises_{verdict_};
  FreshIds fresh_ids_{verdict_};
  MatchTruth match_truth_{verdict_};
  CommitRule commit_rule_{verdict_, [this](NodeId id, Incarnation recorded) { return replicas_.DiskOf(id, recorded); }};
  std::map<NodeId, AppendWindows> windows_;  // By the leader's machine.
};

}  // namespace

std::unique_ptr<ConsensusChecker> MakeReplicationChecker(const ConsensusChecker::Context& context) {
  return std::make_unique<ReplicationChecker>(context);
}

}  // namespace metasrv::sim
