#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "common/prng.h"
#include "node/lifecycle/base/input.h"
#include "node/lifecycle/base/output.h"
#include "node/lifecycle/probes/peer_classifier.h"
#include "node/lifecycle/probes/peer_prober.h"
#include "node/lifecycle/states.h"

namespace metasrv::lifecycle {

// Decides how a process becomes and stays a member: bootstrap, join, move, fork and registration
// (docs/internals/consensus.md, "Lifecycle"). Like Raft it is a pure, copyable state machine; node::Startup drives it.
// Each step records its event, and then compares what the node wants with what its log and its peers report. So a lost
// reply, a replaced entry and a restart need no special cases.
//
// Terms (docs/decisions/0013, 0035):
// - A *probe* is a read-only request that asks a peer for its Profile and for what it knows about this node.
// - A cluster *claims* a node if it lists that node's id at that node's address.
// - A directory *counts* if the membership accepts its directory id for its node's votes and acknowledgements.
// - A directory has *moved* if it starts at another address. It then takes a new id, because it may be a copy.
// - A *fork* is a new cluster in which a quorum of moved voters continues the log. Each of these voters durably
//   *pledges* itself to the one that creates the fork.
class Lifecycle {
 public:
  // `raft` is the freshly recovered instance, and has the id of `directory`. The first event must be DirectoryStored.
  Lifecycle(Setup setup, Directory directory, const Raft& raft, Instant now, Prng random);

  // Requires: `now` does not go backwards, and a Tick follows within kProbeInterval.
  [[nodiscard]] Output Step(Instant now, Input input);

  // Returns this node's response to a peer's probe.
  [[nodiscard]] ProbeResponse AnswerTo(const ProbeRequest& question, const View& view) const;

  [[nodiscard]] PeerClassifier classifier(const Raft& raft) const { return {directory_.record, raft}; }
  [[nodiscard]] ClusterId cluster(const Raft& raft) const { return classifier(raft).cluster(); }
  // Returns whether the node is empty, and has not yet decided between bootstrapping and joining.
  [[nodiscard]] bool IsListening() const { return std::holds_alternative<Listening>(state_); }
  // Returns whether the start has completed.
  [[nodiscard]] bool IsServing() const { return std::holds_alternative<Serving>(state_); }
  // Returns whether the node must neither receive nor send Raft messages for now.
  [[nodiscard]] bool IgnoresRaftMessages() const;
  // Returns whether the directory began empty, while its log still records a lost directory as this voter. Such a
  // directory may lack any part of the data.
  [[nodiscard]] bool ReplacesLostDirectory(const Raft& raft) const;
  // Returns whether a leader's stored verdict that this node's history has diverged is still in force.
  [[nodiscard]] bool IsDiverged() const { return std::holds_alternative<Diverged>(state_); }
  // A diverged node ignores vote requests. It accepts a leader's messages, so that the leader compares the histories
  // again.
  [[nodiscard]] bool AcceptsMessage(const Message& message) const {
    return !IsDiverged() || !std::holds_alternative<VoteRequest>(message);
  }
  // Returns whether the node must not campaign, even as the only voter.
  [[nodiscard]] bool Abstains() const { return IsSeekingSurvivor() || IsDiverged(); }

  [[nodiscard]] const State& state() const { return state_; }
  [[nodiscard]] const Wait& wait() const { return wait_; }

 private:
  // lifecycle.cc
  void Handle(const Tick&, const View&) {}
  void Handle(const Begin&, const View& view);
  void Handle(const DirectoryStored&, const View& view);
  void Handle(const Displaced& displaced, const View& view);
  void Handle(const Confirmed&, const View& view);
  void Advance(const View& view);
  void Advance(Idle& idle, const View& view);
  void Advance(Failed&, const View&) {}
  void Enter(State state);
  // Asks the driver to write `directory`. The Lifecycle does not advance until DirectoryStored arrives.
  void Store(Directory directory);
  void AddNote(Note note) { out_.notes.push_back(std::move(note)); }
  void Fail(Failure failure);
  void ExtendDeadline() { deadline_ = now_ + setup_.timeout; }
  void ExtendDeadlineOnProgress(std::uint64_t progress);
  // Returns whether the directory has moved, and the operator has not restored its former id with `confirm-move`.
  [[nodiscard]] bool HasNewId() const;
  [[nodiscard]] bool HasMoved(const View& view) const;
  [[nodiscard]] bool IsMember(const Raft& raft) const;

  // peers.cc
  void Handle(ProbeEnded ended, const View& view);
  void Handle(const ProbeReceived& received, const View& view);
  void Handle(const Contacted& contacted, const View& view);
  void ProbePeers(const View& view);
  [[nodiscard]] ProbeTargets ProbeTargetsOf(const View& view) const;
  [[nodiscard]] bool IsInSteadyState(const View& view) const;
  void LearnAddress(const Profile& profile, const View& view);
  [[nodiscard]] Profile ProfileOf(const View& view) const;
  [[nodiscard]] MemberStatus MemberStatusOf(const View& view) const;
  [[nodiscard]] std::vector<Endpoint> PeersFor(const Profile& asker, const View& view) const;
  // Returns the classified responses of the peers. `with_recent` also includes the previous response of a peer whose
  // latest probe has just failed.
  [[nodiscard]] std::vector<ProbeResult> ProbeResults(const Raft& raft, bool with_recent = false) const;
  // Returns whether a process has treated this node as a member, and its probe is still outstanding.
  [[nodiscard]] bool AwaitsClaim() const;
  [[nodiscard]] std::optional<Wait> FindObstacle(const Raft& raft) const;
  [[nodiscard]] std::optional<Endpoint> FindOriginal(const View& view) const;
  [[nodiscard]] bool HoldsFormerIdentity(const Profile& other, const Raft& raft) const;

  // bootstrap.cc
  void Handle(const Bootstrapped&, const View& view);
  void Advance(Listening& listening, const View& view);
  void Advance(Bootstrapping&, const View&) {}
  void Handle(ArchiveRead read, const View& view);
  [[nodiscard]] bool IsBootstrapCandidate(const Raft& raft) const;
  [[nodiscard]] bool AwaitsPeers(const Listening& listening, const Raft& raft);
  [[nodiscard]] bool HasBootstrapPriority(const Raft& raft) const;
  [[nodiscard]] bool AwaitsArchive(Listening& listening, const Raft& raft);
  [[nodiscard]] std::optional<Endpoint> FindPeerWithData(const Raft& raft,
                                                         const std::vector<Endpoint>& voters = {}) const;
  void YieldToOlderCluster(const View& view);
  [[nodiscard]] bool RecordsLostDirectory(const ProbeResult& peer) const;

  // repair.cc
  void Handle(const StateInstalled&, const View& view);
  void Advance(Corrupt&, const View& view);
  void WatchStateRepair(const View& view);
  [[nodiscard]] bool HasCorruptState() const;
  [[nodiscard]] std::optional<ProbeResult> FindRepairSource(const Raft& raft) const;
  [[nodiscard]] bool CanRefill(NodeId node, const Raft& raft) const;

  // diverged.cc
  void Advance(Diverged&, const View& view);
  [[nodiscard]] bool MayOtherHistoryServe(const View& view) const;

  // imported.cc
  // Returns whether this imported directory is still looking for a surviving member of its original cluster.
  [[nodiscard]] bool IsSeekingSurvivor() const;
  void Advance(Imported& imported, const View& view);
  void AwaitRefusingLeader(const Raft& raft);
  [[nodiscard]] bool IsUnrecordedImport(const Raft& raft) const;
  [[nodiscard]] std::optional<ProbeResult> FindSurvivor(const Raft& raft) const;

  // moved.cc
  void Advance(Moved& moved, const View& view);
  void Advance(Forking&, const View& view);
  void WatchMembers(Moved& moved, const View& view) const;
  [[nodiscard]] bool IsNeededByPair(const Raft& raft) const;
  void PursueFork(Moved& moved, const View& view);
  [[nodiscard]] std::vector<ProbeResult> MovedPeers(const Raft& raft) const;
  [[nodiscard]] bool Pledge(const std::vector<ProbeResult>& peers, const Profile& self);
  [[nodiscard]] bool ForkWithPledges(const std::vector<ProbeResult>& peers, const Profile& self, const View& view);
  [[nodiscard]] bool FollowPledgedFork(const Raft& raft);
  [[nodiscard]] std::optional<Wait> FindFork(const Raft& raft) const;
  void FollowFork(const Endpoint& peer, Incarnation id);
  void TakeFormerId();

  // membership.cc
  void Handle(const JoinEnded& ended, const View& view);
  void Handle(const RegistrationEnded& ended, const View& view);
  void Advance(Joining& joining, const View& view);
  void Advance(Registering& registering, const View& view);
  [[nodiscard]] std::optional<Endpoint> FindForeignLeader(const View& view) const;
  void Advance(Serving& serving, const View& view);
  [[nodiscard]] bool NeedsJoin(const Raft& raft) const;
  [[nodiscard]] bool HasTriedJoin() const;
  [[nodiscard]] std::vector<Endpoint> JoinTargets(const View& view) const;
  void AskToJoin(const View& view);
  void RejectOtherNames(Joining& joining, const Raft& raft) const;
  [[nodiscard]] bool OwnsFormerAddress() const;
  [[nodiscard]] Endpoint RecordedAddress(const View& view) const;
  [[nodiscard]] JoinRequest RequestFor(const View& view) const;
  [[nodiscard]] bool IsJoinExhausted(const Joining& joining, const View& view) const;
  [[nodiscard]] std::vector<std::string> JoinErrors(const Joining& joining) const;
  [[nodiscard]] bool ChooseFork(const Raft& raft);
  [[nodiscard]] bool WaitIfLeftBehind(const View& view);
  // Returns whether the node has had no leader for the whole grace period.
  [[nodiscard]] bool LeaderGraceExpired() const { return now_ >= leader_seen_at_ + setup_.grace; }
  void StartRegistering(bool must_write);

  // The outstanding requests. In any state there is at most one join and one registration.
  struct Calls {
    std::optional<Endpoint> join;  // the target of the outstanding join request
    Instant next_join_at;
    std::size_t join_count = 0;
    std::string join_error;  // the error of the latest join request
    Registration registration = Registration::kNone;
  };

  Setup setup_;
  Prng random_;
  bool wants_vote_ = false;
  bool may_undo_removal_ = false;         // this start may undo a removal of the node that happened before it
  std::optional<LogIndex> last_removal_;  // the fencing token for join requests, once the leader has sent it
  Directory directory_;
  // `directory_` is not durable yet, so the node neither acts on it nor reports it to peers.
  bool is_storing_ = true;
  bool has_begun_ = false;  // the Begin event has arrived
  State state_;
  PeerProber prober_;
  Calls calls_;
  Wait wait_;
  Instant now_;
  Instant deadline_;  // when the current state times out
  Instant leader_seen_at_;
  std::uint64_t progress_ = 0;  // the argument of the latest ExtendDeadlineOnProgress
  Output out_;                  // the output of the current step
};

// Returns whether the node leads, or has received a message from its leader within an election timeout.
[[nodiscard]] inline bool HasLeader(const Raft& raft) { return raft.leader() && raft.LeaderIsFresh(); }

}  // namespace metasrv::lifecycle
