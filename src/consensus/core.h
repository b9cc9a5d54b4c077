#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "common/prng.h"
#include "consensus/abilities.h"
#include "consensus/commit_point.h"
#include "consensus/durability.h"
#include "consensus/election_clock.h"
#include "consensus/forwarded_reads.h"
#include "consensus/input.h"
#include "consensus/log.h"
#include "consensus/membership_history.h"
#include "consensus/options.h"
#include "consensus/output.h"
#include "consensus/own_disk.h"
#include "consensus/raft.h"
#include "consensus/role.h"
#include "consensus/step_outcome.h"

namespace metasrv {

// The state behind Raft and its handlers, by concern: core.cc (dispatch, roles, output), election.cc, replication.cc,
// membership_change.cc, transfer.cc, read.cc, snapshot.cc. Each part of the state that has rules of its own is a class
// of its own.
class RaftCore {
 public:
  RaftCore(const RaftOptions& options, Recovered recovered, Instant now, Prng prng);

  [[nodiscard]] Output Step(Instant now, Input input);
  [[nodiscard]] Instant next_deadline() const;
  [[nodiscard]] RaftStatus status() const;

  [[nodiscard]] const RaftOptions& options() const { return options_; }
  [[nodiscard]] const HardState& hard_state() const { return hard_state_; }
  [[nodiscard]] const Log& log() const { return log_; }
  [[nodiscard]] const Role& role() const { return role_; }
  [[nodiscard]] LogIndex commit_end() const { return commit_.end(); }
  [[nodiscard]] SpaceLevel space() const { return disk_.space(); }
  [[nodiscard]] LogIndex emitted_end() const { return commit_.emitted_end(); }
  [[nodiscard]] bool quarantined() const { return commit_.is_quarantined(); }
  [[nodiscard]] bool installing() const { return commit_.is_installing(); }
  [[nodiscard]] LogIndex durable_end() const { return durability_.durable_end(); }
  // As in Raft.
  [[nodiscard]] bool IsLogBacklogged() const;
  [[nodiscard]] const MembershipHistory& membership() const { return membership_; }
  [[nodiscard]] DiskLevel disk() const { return disk_.health(); }
  // Requires: this node leads.
  [[nodiscard]] LogIndex PublishedEnd() const;
  // This leader is handing over: it accepts nothing new.
  [[nodiscard]] bool IsTransferring() const;
  // The voters' promise to refuse other candidates no longer protects this leader: it has told a member to campaign,
  // and a late TimeoutNow overrides that promise for the rest of the term, whatever became of the transfer. Reads must
  // be confirmed by a round from then on (thesis §6.4.1).
  [[nodiscard]] bool LeaseIsForfeit() const;
  [[nodiscard]] Incarnation incarnation() const { return disk_.name(); }
  // See Raft::cluster.
  [[nodiscard]] ClusterId cluster() const;
  // The leader counts on another disk under this node's name.
  [[nodiscard]] bool disk_refused() const { return disk_.is_refused(); }
  // This node leads, or has heard its leader within an election timeout.
  [[nodiscard]] bool LeaderIsFresh() const;
  // Whether promises that `voter` makes with `disk` count in the present membership.
  [[nodiscard]] bool CountsDisk(NodeId voter, Incarnation disk) const;
  // Whether a process with another disk than `disk` answers this leader for `node`, and did lately.
  [[nodiscard]] bool HearsOtherDisk(NodeId node, Incarnation disk) const;
  // Every quorum contains this node (docs/decisions/0013).
  [[nodiscard]] bool IsIndispensable() const;
  // Its state and its storage allow this node to lead.
  [[nodiscard]] bool CanLead() const { return commit_.MayEmit() && disk_.AllowsLeading(); }
  [[nodiscard]] Fitness fitness() const;
  // As in Raft.
  [[nodiscard]] Abilities AbilitiesOf(NodeId follower) const;
  [[nodiscard]] std::optional<NodeId> SuccessorWithSpace() const;
  [[nodiscard]] std::optional<NodeId> FasterSuccessor() const;

 private:
  friend class StateDigest;  // names every member, for the exhaustive test
  // core.cc
  void Handle(const Tick& tick);
  void Handle(Received received);
  void Handle(Propose propose);
  [[nodiscard]] bool IsOverLimit(const Proposal& proposal) const;
  void Handle(const Persisted& persisted);
  void Handle(const StateBusy& state);
  void Handle(const StateApplied& state);
  void Handle(const Compact& compact);
  void Handle(const Campaign& campaign);
  void Handle(const Abstain& abstain);
  [[nodiscard]] bool ObserveTerm(NodeId from, const Message& message);
  [[nodiscard]] bool AdmitLeader(NodeId from);
  void BecomeFollower(Term term, std::optional<NodeId> leader);
  void LeaveRole();
  [[nodiscard]] bool MayCampaign() const;
  [[nodiscard]] bool MayBeElected() const;
  [[nodiscard]] bool IsOnlyVoter() const;
  // `factor` lengthens the timeout.
  void ResetElectionTimer(std::int64_t factor = 1);
  void SetHardState(HardState state);
  Entry& AppendToLog(Entry entry);
  // Appends a command that is no proposal, and so passes no limit. Requires: this node leads.
  void AppendCommand(std::string command);
  void SendNow(NodeId to, Message message);
  void SendDurable(NodeId to, Message message);  // leaves once everything this step writes is durable
  void Trace(TraceKind kind, std::uint64_t a, std::uint64_t b = 0);
  [[nodiscard]] bool HardStateIsDurable() const;
  Output Finish();
  void EmitCommitted();

  // election.cc
  void StartPreVote();
  void StartElection(bool transfer);
  void RequestVotes(bool transfer);
  void BecomeLeader();
  void OnMessage(NodeId from, const VoteRequest& request);
  void OnMessage(NodeId from, const VoteResponse& response);
  [[nodiscard]] bool IsUpToDate(const std::optional<LogId>& last) const;
  [[nodiscard]] bool IsUpToDate(const VoteRequest& request) const;
  [[nodiscard]] bool MayOweLoyalty() const;
  void CountOwnVote();

  // replication.cc
  void OnMessage(NodeId from, AppendRequest& request);
  void OnMessage(NodeId from, const AppendResponse& response);
  void FollowLeader(NodeId leader);
  void AnswerAppend(NodeId leader, const AppendRequest& request, AppendResponse response);
  [[nodiscard]] std::optional<AppendResponse> RefuseAppend(const AppendRequest& request) const;
  [[nodiscard]] std::optional<LogId> FindContradicted(const AppendRequest& request) const;
  void StoreEntries(AppendRequest& request);
  void Replicate(NodeId to, Progress& progress);
  [[nodiscard]] bool MaySend(const Progress& progress) const;
  [[nodiscard]] std::size_t AppendBytesMax(const Progress& progress) const;
  [[nodiscard]] bool SendMissing(NodeId to, Progress& progress);
  void SendEntries(NodeId to, Progress& progress, std::vector<Entry> entries);
  void SendCommitPoint(NodeId to, Progress& progress);
  [[nodiscard]] AppendRequest NextAppend(const Progress& progress) const;
  void SendHeartbeat(NodeId to, Progress& progress);
  void ReplicateAll();
  void AdvanceCommit();
  void SetCommitEnd(LogIndex end);
  void LeaderTick();
  void EndFarewells();

  // load.cc
  void Handle(EntriesLoaded loaded);
  void LoadForPeer(NodeId to, Progress& progress);
  void UseForPeer(EntriesLoaded loaded);
  void LoadToApply(LogIndex end);
  void UseToApply(EntriesLoaded loaded);
  [[nodiscard]] std::vector<Entry> StillInLog(std::vector<Entry> entries, LogIndex from) const;
  void TraceOvertaken(const EntriesLoaded& loaded);

  // space.cc
  void Handle(const DiskSpace& space);
  [[nodiscard]] bool DropUnknown(AppendRequest& request) const;

  // membership_change.cc
  void Handle(const ChangeMembership& change);
  [[nodiscard]] bool MembershipIsSettled() const;
  void AdvanceChanges();
  void LeaveJointWhenCommitted();
  void EndSettledChanges();
  [[nodiscard]] std::optional<MembershipResult> AdvanceChange(Change& change);
  [[nodiscard]] std::optional<MembershipResult> StartChange(Change& change);
  [[nodiscard]] std::optional<MembershipResult> StartCatchUp(Change& change);
  [[nodiscard]] std::optional<MembershipResult> StartRemoval(Change& change);
  [[nodiscard]] CatchUp::Sight SightOf(const Change& change) const;
  [[nodiscard]] std::optional<MembershipResult> PromoteWhenCaughtUp(Change& change);
  void ProposeJoint(Change& change, NodeSet voters);
  LogIndex ProposeMembership(Membership membership);
  void OnMembershipAppended();
  [[nodiscard]] bool IsReachable(NodeId id) const;
  void AnswerChange(const ChangeMembership& change, MembershipResult result);
  void EndChange(std::size_t at, MembershipResult result);
  void CancelAdditions(NodeId node);
  void ExpireChanges();
  void DropChanges();
  [[nodiscard]] bool IsRemoved() const;
  void StepDownWhenRemoved();

  // force.cc
  void Handle(const ForceSingleVoter& force);
  [[nodiscard]] Instant QuorumLostAt() const;

  // bootstrap.cc
  void Handle(const Bootstrap& bootstrap);
  void Handle(ForkCluster fork);

  // failover.cc
  void Handle(const Disconnected& disconnected);
  void BeginTakeover();
  void CampaignForTakeover();
  void CampaignInTurn(const NodeSet& candidates);
  void RetryPreVoteSoon();

  // transfer.cc
  void Handle(const TransferLeadership& transfer);
  void Handle(const DiskHealth& health);
  // Requires: this node leads.
  [[nodiscard]] bool CanOthersElect() const;
  void OnMessage(NodeId from, const TimeoutNow& message);
  [[nodiscard]] std::optional<TransferResult> RefuseTransfer(std::optional<NodeId> to) const;
  [[nodiscard]] bool MayTakeOver(NodeId id) const;
  [[nodiscard]] std::optional<NodeId> BestSuccessor(const auto& qualifies) const;
  [[nodiscard]] bool HasCommittedEntries(NodeId follower) const;
  void Handle(const Readiness& readiness) { is_ready_ = readiness.is_ready; }
  void AdvanceTransfer();
  void NoteSuccessor(NodeId from);
  void EndTransfer(TransferResult result);
  LogIndex AppendMembership(Membership membership);

  // identity.cc
  void Handle(const RenameDisk& rename);
  [[nodiscard]] bool MayVote(const VoteRequest& request);
  [[nodiscard]] bool AdmitVote(const Received& received, const VoteResponse& vote);
  void StampCandidate(Incarnation disk);
  void StampMessages();
  void NoteRecordedDisk(const AppendRequest& request);
  [[nodiscard]] bool AdmitAnswer(const Received& received);
  [[nodiscard]] bool AdmitProgress(NodeId from, Incarnation disk, const AppendResponse* response);
  void RestartPeer(NodeId peer, Progress& progress, Incarnation disk);
  void ForgetReplacedDisks();
  [[nodiscard]] Incarnation DiskOf(NodeId id) const;
  [[nodiscard]] Membership WithIdentity(Membership next);
  void RecordKnownDisks();
  [[nodiscard]] std::optional<MembershipResult> AnswerDisk(const ChangeMembership& change) const;
  void RecordNewDisk(const ChangeMembership& change);
  void AnswerNewDisks();

  // read.cc
  void Handle(const Read& read);
  void Handle(const ClockJumped& jump);
  void OnReadIndexRequest(NodeId from, const Read& request);
  void OnMessage(NodeId from, const ReadIndexResponse& response);
  void AddRead(const Read& read, std::optional<NodeId> from);
  void SendRound();
  void DropLease(LeaseEnd why);
  void AnswerRead(const ReadQueue::Item& item, std::optional<LogIndex> end);
  void ConfirmReads();
  void ExpireForwardedReads();
  void FailForwardedReads();

  // snapshot.cc
  void Handle(const SnapshotSent& sent);
  void Handle(const SnapshotReceived& received);
  void Handle(const SnapshotInstalled& installed);
  void Handle(const Quarantine& quarantine);
  void Handle(const SnapshotWanted& wanted);
  void StartSnapshot(NodeId to, Progress& progress);

  RaftOptions options_;
  Prng prng_;
  HardState hard_state_;
  Log log_;
  Durability durability_;
  MembershipHistory membership_;
  Role role_;
  OwnDisk disk_;
  CommitPoint commit_;
  LogIndex imported_end_;  // as in Recovered
  ElectionClock election_;
  ForwardedReads forwarded_reads_;
  bool is_ready_ = true;
  StepOutcome step_;
};

}  // namespace metasrv
