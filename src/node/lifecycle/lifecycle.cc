// Lifecycle::Step, and the transitions that several states share.
#include "node/lifecycle/lifecycle.h"

#include <algorithm>
#include <utility>

#include "common/check.h"

namespace metasrv::lifecycle {
namespace {

// Returns whether the node asks to be a voter. An existing learner does so only if `join` or `single` is set, or if a
// move or a repair has demoted it.
bool WantsVote(const Setup& setup, const Directory& directory, const Membership& membership) {
  if (membership.IsVoter(setup.node)) return true;
  const bool has_moved = directory.record.former != Incarnation() || directory.record.follows != ClusterId();
  const bool asks = !setup.join.empty() || setup.mode != StartMode::kJoin;
  return !setup.learner && (asks || has_moved || !membership.IsLearner(setup.node));
}

// Only the operator undoes a removal: with a plain `join`, or by emptying the directory. A repair or an import does not
// count as emptying it, and nor does a directory that stayed empty because the leader never reached it.
bool MayUndoRemoval(const Setup& setup, const Raft& raft) {
  const bool is_new = setup.is_first_start && !raft.log().last() && setup.mode != StartMode::kRejoin;
  return !setup.join.empty() && (setup.has_plain_join || is_new);
}

}  // namespace

Lifecycle::Lifecycle(Setup setup, Directory directory, const Raft& raft, Instant now, Prng random)
    : setup_(std::move(setup)),
      random_(random),
      wants_vote_(WantsVote(setup_, directory, raft.membership())),
      may_undo_removal_(MayUndoRemoval(setup_, raft)),
      directory_(std::move(directory)),
      state_(Idle{}),
      now_(now),
      deadline_(now + setup_.timeout),
      leader_seen_at_(now) {
  CHECK(directory_.id == raft.incarnation());
  CHECK(directory_.record.home == setup_.address);
  CHECK_NE(setup_.instance_id, 0U);
  if (IsBootstrapCandidate(raft)) state_ = Listening{now + setup_.bootstrap_delay};
  if (IsUnrecordedImport(raft)) state_ = Idle{.must_seek_survivor = true};
  if (!setup_.repair.verdict.empty() && raft.log().last()) state_ = Diverged{};
  if (setup_.repair.corruption == io::Corruption::kLog) state_ = Corrupt{};
}

Output Lifecycle::Step(Instant now, Input input) {
  CHECK_GE(now, now_);
  now_ = now;
  if (std::holds_alternative<Failed>(state_)) return {};
  const View& view = input.view;
  if (HasLeader(view.raft)) leader_seen_at_ = now;
  std::visit([&](auto& event) { Handle(std::move(event), view); }, input.event);
  if (!is_storing_ && !out_.exit) Advance(view);
  if (!is_storing_ && !out_.exit && HasCorruptState()) WatchStateRepair(view);
  if (!is_storing_ && !out_.exit) ProbePeers(view);
  return std::exchange(out_, {});
}

// A newly entered state is advanced in the same step, unless a pending write or fork has made the view outdated.
void Lifecycle::Advance(const View& view) {
  CHECK(directory_.id == view.raft.incarnation());
  if (const auto original = FindOriginal(view)) return Fail({ExitReason::kCopy, *original});
  std::size_t before = 0;
  do {
    before = state_.index();
    wait_ = {};
    std::visit([&](auto& state) { Advance(state, view); }, state_);
  } while (state_.index() != before && !is_storing_ && !out_.fork);
}

void Lifecycle::Handle(const Begin&, const View&) {
  CHECK(!has_begun_);
  has_begun_ = true;
  // The node probes its own address, because a cloned machine may have the host name of its original.
  prober_.AddHint(setup_.address);
}

void Lifecycle::Handle(const DirectoryStored&, const View&) {
  CHECK(is_storing_);
  is_storing_ = false;
}

// A node that is still joining ignores the report, because its directory is not expected to count yet. So does an
// unbound node, because the report may come from another cluster that has a member with the same id.
void Lifecycle::Handle(const Displaced& displaced, const View& view) {
  const bool was_member = std::holds_alternative<Registering>(state_) || std::holds_alternative<Serving>(state_);
  if (was_member && cluster(view.raft) != ClusterId()) Fail({ExitReason::kCopy, displaced.address});
}

void Lifecycle::Handle(const Confirmed&, const View& view) {
  CHECK(wait_.is_confirmable());
  const Wait wait = wait_;
  if (wait.reason != Wait::Reason::kLeftBehind) return TakeFormerId();
  // An imported directory is discarded and refilled from the fork, as it would be from any surviving member.
  if (IsUnrecordedImport(view.raft)) {
    Fail({ExitReason::kDiscard, wait.peer});
  } else {
    FollowFork(wait.peer, DrawDirectoryId(random_));
  }
}

void Lifecycle::Advance(Idle& idle, const View& view) {
  if (!has_begun_) return;
  leader_seen_at_ = now_;
  if (idle.must_seek_survivor) return Enter(Imported{now_ + setup_.bootstrap_delay});
  if (HasMoved(view)) {
    Moved moved{.from = RecordedAddress(view), .since = now_, .fork_possible_at = now_, .no_quorum_at = now_};
    AddNote({Note::Kind::kMoved, moved.from});
    return Enter(std::move(moved));
  }
  if (NeedsJoin(view.raft)) return Enter(Joining{});
  AddNote({Note::Kind::kSkipsJoin});
  StartRegistering(idle.must_register);
}

void Lifecycle::Enter(State state) {
  state_ = std::move(state);
  ExtendDeadline();
}

void Lifecycle::ExtendDeadlineOnProgress(std::uint64_t progress) {
  if (std::exchange(progress_, progress) != progress) ExtendDeadline();
}

void Lifecycle::Store(Directory directory) {
  CHECK(!is_storing_);
  CHECK(directory.record.home == setup_.address);
  is_storing_ = true;
  wait_ = {};
  out_.store = directory_ = std::move(directory);
}

void Lifecycle::Fail(Failure failure) {
  out_.exit = std::move(failure);
  wait_ = {};
  state_ = Failed{};
}

bool Lifecycle::HasNewId() const {
  return directory_.record.former != Incarnation() && directory_.record.former != directory_.id;
}

// Returns whether the directory has moved, and its cluster has not accepted the move yet. A voter's move ends when its
// log records the new directory id. A learner has no recorded id, so its address is compared instead.
bool Lifecycle::HasMoved(const View& view) const {
  const Membership& membership = view.raft.membership();
  if (!HasNewId()) return false;
  if (membership.IsVoter(setup_.node)) return membership.identity.Recorded(setup_.node) != directory_.id;
  const auto address = view.addresses.find(setup_.node);
  if (membership.Contains(setup_.node) && address != view.addresses.end() && address->second != setup_.address)
    return true;
  // The cluster may need the former directory id for its quorum, because of a promotion that this log does not have.
  const std::vector<ProbeResult> peers = ProbeResults(view.raft);
  const auto has_leader = [](const ProbeResult& peer) { return peer.profile().has_leader; };
  const auto records_it = [&](const ProbeResult& peer) { return peer.answer.recorded == directory_.record.former; };
  return !HasLeader(view.raft) && std::ranges::none_of(peers, has_leader) && std::ranges::any_of(peers, records_it);
}

// Membership is read from the log, not from the state. After a power loss the state may be far behind, and it catches
// up only under a leader, whose election may need this node.
bool Lifecycle::IsMember(const Raft& raft) const {
  const Membership& membership = raft.membership();
  if (cluster(raft) != raft.cluster()) return false;
  return membership.IsVoter(setup_.node) ? raft.CountsDisk(setup_.node, directory_.id)
                                         : membership.Contains(setup_.node);
}

// A directory that has moved has a new id too, but has kept its data.
bool Lifecycle::ReplacesLostDirectory(const Raft& raft) const {
  const bool began_empty = StartedEmpty(directory_.id) && directory_.record.former == Incarnation();
  return began_empty && raft.membership().IsVoter(setup_.node) && !raft.CountsDisk(setup_.node, directory_.id);
}

bool Lifecycle::IgnoresRaftMessages() const {
  const bool has_no_cluster = std::holds_alternative<Listening>(state_) ||
                              std::holds_alternative<Bootstrapping>(state_) || std::holds_alternative<Corrupt>(state_);
  if (is_storing_ || has_no_cluster || std::holds_alternative<Failed>(state_)) return true;
  if (const auto* moved = std::get_if<Moved>(&state_)) return !moved->accepts_messages;
  return IsSeekingSurvivor() || ((std::holds_alternative<Idle>(state_) || IsDiverged()) && HasNewId());
}

}  // namespace metasrv::lifecycle
