#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "common/prng.h"
#include "node/lifecycle/input.h"
#include "node/lifecycle/kinship.h"
#include "node/lifecycle/output.h"
#include "node/lifecycle/states.h"
#include "node/lifecycle/survey.h"

namespace metasrv::lifecycle {

// How a process becomes and stays a member: bootstrap, join, move, fork and registration (docs/internals/consensus.md,
// "Lifecycle"). Pure and copyable, like Raft. Each step records its event, and then compares what the node wants with
// what its log and its peers say. So a lost reply, a replaced entry and a restart are all the same case.
class Lifecycle {
 public:
  // `raft` is as the start recovered it, with `directory`'s id. The first step is DirectoryStored.
  Lifecycle(Setup setup, Directory directory, const Raft& raft, Instant now, Prng random);

  // Requires: `now` does not go backwards; a Tick follows within kSurveyInterval.
  [[nodiscard]] Output Step(Instant now, Input input);

  [[nodiscard]] Answer AnswerTo(const Question& question, const View& view) const;

  [[nodiscard]] Kinship kinship(const Raft& raft) const { return {directory_.record, raft}; }
  [[nodiscard]] ClusterId cluster(const Raft& raft) const { return kinship(raft).cluster(); }
  // An empty node that has not decided yet between bootstrapping and joining.
  [[nodiscard]] bool IsListening() const { return std::holds_alternative<Listening>(state_); }
  // The start has ended.
  [[nodiscard]] bool IsServing() const { return std::holds_alternative<Serving>(state_); }
  // The node neither takes nor sends Raft messages for now.
  [[nodiscard]] bool IsDeaf() const;
  // The directory began empty, and its log still records the lost one as this voter. It may lack any part of the data.
  [[nodiscard]] bool ReplacesLostDirectory(const Raft& raft) const;
  // A stored verdict stands.
  [[nodiscard]] bool IsDiverged() const { return std::holds_alternative<Diverged>(state_); }
  // A convicted node hears leaders, so that they compare histories again, but it gives no vote.
  [[nodiscard]] bool Heeds(const Message& message) const {
    return !IsDiverged() || !std::holds_alternative<VoteRequest>(message);
  }
  // The node must not campaign, even as the only voter.
  [[nodiscard]] bool Abstains() const { return IsComparing() || IsDiverged(); }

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
  void Store(Directory directory);
  void Tell(Note note) { out_.notes.push_back(std::move(note)); }
  void Fail(Failure failure);
  void ExtendDeadline() { deadline_ = now_ + setup_.timeout; }
  // The directory has moved, and the operator has not given it its former id back.
  [[nodiscard]] bool HasNewId() const;
  [[nodiscard]] bool HasMoved(const View& view) const;
  [[nodiscard]] bool IsMember(const Raft& raft) const;

  // peers.cc
  void Handle(Surveyed surveyed, const View& view);
  void Handle(const Questioned& questioned, const View& view);
  void Handle(const Contacted& contacted, const View& view);
  void AskPeers(const View& view);
  [[nodiscard]] Targets TargetsOf(const View& view) const;
  [[nodiscard]] bool IsCalm(const View& view) const;
  void LearnAddress(const Profile& profile, const View& view);
  [[nodiscard]] Profile ProfileOf(const View& view) const;
  [[nodiscard]] Standing StandingOf(const View& view) const;
  [[nodiscard]] std::vector<Endpoint> PeersFor(const Profile& asker, const View& view) const;
  // `with_recent`: also the last answer of a process that has just failed to give one.
  [[nodiscard]] std::vector<Sighting> Sightings(const Raft& raft, bool with_recent = false) const;
  // A process has treated this node as a member, and has not been surveyed yet.
  [[nodiscard]] bool AwaitsClaim() const;
  [[nodiscard]] std::optional<Wait> FindObstacle(const Raft& raft) const;
  [[nodiscard]] std::optional<Endpoint> FindOriginal(const View& view) const;
  [[nodiscard]] bool HoldsFormerPlace(const Profile& other, const Raft& raft) const;

  // bootstrap.cc
  void Handle(const Bootstrapped&, const View& view);
  void Advance(Listening& listening, const View& view);
  void Advance(Bootstrapping&, const View&) {}
  void Handle(ArchiveRead read, const View& view);
  [[nodiscard]] bool MayBeFirst(const Raft& raft) const;
  [[nodiscard]] bool AwaitsPeers(const Listening& listening, const Raft& raft);
  [[nodiscard]] bool GoesFirst(const Raft& raft) const;
  [[nodiscard]] bool AwaitsArchive(Listening& listening, const Raft& raft);
  [[nodiscard]] std::optional<Endpoint> FindPeerWithData(const Raft& raft,
                                                         const std::vector<Endpoint>& voters = {}) const;
  void YieldToOlderCluster(const View& view);

  // repair.cc
  void Handle(const StateInstalled&, const View& view);
  void Advance(Corrupt&, const View& view);
  void WatchStateRepair(const View& view);
  [[nodiscard]] bool LacksState() const;
  [[nodiscard]] std::optional<Sighting> FindDonor(const Raft& raft) const;
  [[nodiscard]] bool CanRefill(NodeId node, const Raft& raft) const;

  // diverged.cc
  void Advance(Diverged&, const View& view);
  [[nodiscard]] bool MayOtherHistoryServe(const View& view) const;

  // imported.cc
  // An import that looks for a survivor.
  [[nodiscard]] bool IsComparing() const;
  void Advance(Imported& imported, const View& view);
  void AwaitRefuser(const Raft& raft);
  [[nodiscard]] bool IsUnrecordedImport(const Raft& raft) const;
  [[nodiscard]] std::optional<Sighting> FindSurvivor(const Raft& raft) const;

  // moved.cc
  void Advance(Moved& moved, const View& view);
  void Advance(Forking&, const View& view);
  void WatchMembers(Moved& moved, const View& view) const;
  [[nodiscard]] bool IsNeededByPair(const Raft& raft) const;
  void Gather(Moved& moved, const View& view);
  [[nodiscard]] std::vector<Sighting> MovedPeers(const Raft& raft) const;
  [[nodiscard]] bool Pledge(const std::vector<Sighting>& peers, const Profile& self);
  [[nodiscard]] bool ForkWithPledges(const std::vector<Sighting>& peers, const Profile& self, const View& view);
  [[nodiscard]] bool RedeemPledge(const Raft& raft);
  [[nodiscard]] std::optional<Wait> FindFork(const Raft& raft) const;
  void Follow(const Endpoint& peer, Incarnation id);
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
  [[nodiscard]] bool OwnsFormerAddress() const;
  [[nodiscard]] Endpoint RecordedAddress(const View& view) const;
  [[nodiscard]] JoinRequest RequestFor(const View& view) const;
  [[nodiscard]] bool IsHopeless(const Joining& joining, const View& view) const;
  [[nodiscard]] std::vector<std::string> JoinErrors(const Joining& joining) const;
  [[nodiscard]] bool ChooseFork(const Raft& raft);
  [[nodiscard]] bool IsLeftBehind(const View& view);
  [[nodiscard]] bool IsLonely() const { return now_ >= leader_seen_at_ + setup_.grace; }
  void StartRegistering(bool must_write);

  // At most one join and one registration are outstanding, whatever the state.
  struct Calls {
    std::optional<Endpoint> join;
    Instant next_join_at;
    std::size_t join_count = 0;
    std::string join_error;
    Registration registration = Registration::kNone;
  };

  Setup setup_;
  Prng random_;
  bool wants_vote_ = false;
  bool may_return_ = false;               // this start may undo a removal that precedes it
  std::optional<LogIndex> last_removal_;  // the fencing token of the join requests, once the leader has told it
  Directory directory_;
  bool is_storing_ = true;  // directory_ is not durable yet: the node neither acts on it nor tells it
  bool has_begun_ = false;
  State state_;
  Survey survey_;
  Calls calls_;
  Wait wait_;
  Instant now_;
  Instant deadline_;  // of the present state
  Instant leader_seen_at_;
  std::uint64_t progress_ = 0;
  Output out_;  // of the present step
};

// The node leads, or has heard its leader within an election timeout.
[[nodiscard]] inline bool HasLeader(const Raft& raft) { return raft.leader() && raft.LeaderIsFresh(); }

}  // namespace metasrv::lifecycle
