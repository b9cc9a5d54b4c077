// The states Joining, Registering and Serving (config-and-cli.md §5.3, §6.2).
#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/escape.h"
#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {
namespace {

constexpr std::uint64_t kJoinPauseMinMillis = 100;
constexpr std::uint64_t kJoinPauseSpreadMillis = 600;
// How long a node keeps trying, per address in `join`, while none of those addresses can be reached.
constexpr Duration kRetryTimePerAddress = Duration::Seconds(2);
// The bounds of the backoff between attempts to register.
constexpr Duration kRegisterBackoffMin = Duration::Millis(500);
constexpr Duration kRegisterBackoffMax = Duration::Seconds(5);

}  // namespace

// --- the join request

bool Lifecycle::NeedsJoin(const Raft& raft) const {
  return !IsMember(raft) || raft.disk_refused() || (wants_vote_ && !raft.membership().IsVoter(setup_.node));
}

bool Lifecycle::HasTriedJoin() const {
  return std::ranges::all_of(setup_.join, [&](const auto& at) { return prober_.WasTried(at); });
}

// Returns the peers to which a join request may be sent. The addresses in `join` take precedence. An empty directory
// asks other peers only if their cluster claims this node.
std::vector<Endpoint> Lifecycle::JoinTargets(const View& view) const {
  const Raft& raft = view.raft;
  const auto* joining = std::get_if<Joining>(&state_);
  // A node of another cluster is asked too if `join` names it, so that the operator sees its refusal.
  const bool asks_any = joining != nullptr && !classifier(raft).is_forked();
  std::vector<Endpoint> configured;
  std::vector<Endpoint> others;
  for (const ProbeResult& probe : ProbeResults(raft)) {
    const Profile& peer = probe.profile();
    if (!peer.has_leader && peer.status != MemberStatus::kUnknown) continue;
    if (joining != nullptr && joining->rejections.contains(probe.address)) continue;
    if (probe.endangers_import) continue;
    if (probe.is_configured && (probe.is_own_cluster || asks_any)) {
      configured.push_back(probe.address);
    } else if (probe.is_own_cluster && (probe.claims || raft.log().last() || classifier(raft).is_forked())) {
      others.push_back(probe.address);
    }
  }
  const bool was_refused = joining != nullptr && !joining->rejections.empty();
  return !configured.empty() || !HasTriedJoin() || was_refused ? configured : others;
}

// Returns whether the old process is known not to be at the former address: either that address leads to this process,
// or the operator has confirmed the move.
bool Lifecycle::OwnsFormerAddress() const {
  const auto* moved = std::get_if<Moved>(&state_);
  if (moved == nullptr) return directory_.record.former == directory_.id;
  const PeerProber::Peer* peer = prober_.Find(moved->from);
  return moved->from == setup_.address ||
         (peer != nullptr && peer->answer && peer->answer->profile.instance_id == setup_.instance_id);
}

Endpoint Lifecycle::RecordedAddress(const View& view) const {
  const auto found = view.addresses.find(setup_.node);
  return found == view.addresses.end() ? setup_.address : found->second;
}

JoinRequest Lifecycle::RequestFor(const View& view) const {
  const Raft& raft = view.raft;
  const bool is_recorded = raft.membership().identity.Recorded(setup_.node) == directory_.id && !raft.disk_refused();
  const bool is_starting = !std::holds_alternative<Serving>(state_);
  // A recorded voter stops being a member only by a removal, which an earlier release may have made without a fencing
  // token.
  const bool may_join_anew = !setup_.join.empty() && is_starting && (may_undo_removal_ || !is_recorded);
  const bool asks_last_removal = may_undo_removal_ && is_starting && !last_removal_;
  return {
      .node = setup_.node,
      .address = setup_.address,
      .directory = directory_.id,
      .cluster = cluster(raft),
      .learner = !wants_vote_,
      .has_moved = directory_.record.former != Incarnation() && raft.membership().Contains(setup_.node) && !is_recorded,
      // A learner that has moved back to its old address is in Joining, not Moved, although the leader may have
      // promoted its former directory id.
      .owns_former_address = OwnsFormerAddress() || RecordedAddress(view) == setup_.address,
      .must_be_listed = !may_join_anew && cluster(raft) == raft.cluster(),
      .last_removal = asks_last_removal ? std::nullopt : std::optional(last_removal_.value_or(LogIndex())),
      .asks_last_removal = asks_last_removal};
}

void Lifecycle::AskToJoin(const View& view) {
  if (calls_.join || now_ < calls_.next_join_at) return;
  const std::vector<Endpoint> targets = JoinTargets(view);
  if (targets.empty()) return;
  const Endpoint& target = targets[calls_.join_count % targets.size()];
  ++calls_.join_count;
  calls_.join = target;
  out_.join.emplace(target, RequestFor(view));
}

void Lifecycle::Handle(const JoinEnded& ended, const View&) {
  using Result = JoinEnded::Result;
  CHECK(calls_.join.has_value());
  const Endpoint asked = *std::exchange(calls_.join, std::nullopt);
  if (ended.last_removal) {
    last_removal_ = ended.last_removal;
    return;
  }
  // The pause is randomised, so that two copies of one directory do not disrupt each other's join requests forever.
  const std::uint64_t pause =
      kJoinPauseMinMillis + MixHash(setup_.instance_id, calls_.join_count) % kJoinPauseSpreadMillis;
  calls_.next_join_at = now_ + Duration::Millis(static_cast<std::int64_t>(pause));
  calls_.join_error = ended.detail;
  if (auto* serving = std::get_if<Serving>(&state_)) {
    serving->was_removed = ended.result == Result::kRemoved;
  } else if (ended.result == Result::kRemoved && may_undo_removal_) {
    Enter(Joining{.was_removed = true});
  } else if (ended.result == Result::kRemoved) {
    Fail({ExitReason::kRemoved});
  } else if (const auto* moved = std::get_if<Moved>(&state_); moved != nullptr && ended.result == Result::kCopy) {
    if (!OwnsFormerAddress()) Fail({ExitReason::kCopy, moved->from});
  } else if (auto* joining = std::get_if<Joining>(&state_)) {
    if (ended.result == Result::kRefused) joining->rejections[asked] = ended.detail;
    if (ended.result != Result::kJoined) return;
    AddNote({Note::Kind::kJoined});
    StartRegistering(true);
  }
}

// --- joining

// Returns whether further join attempts are pointless, because every address has refused or cannot be reached.
bool Lifecycle::IsJoinExhausted(const Joining& joining, const View& view) const {
  if (calls_.join || !JoinTargets(view).empty()) return false;
  if (!joining.rejections.empty()) return true;
  // The last volume with data was lost while this node was joining. Its next start will bootstrap or restore.
  if (setup_.mode == StartMode::kIfAllAreEmpty && IsBootstrapCandidate(view.raft) && !FindPeerWithData(view.raft))
    return true;
  const auto is_closed = [&](const Endpoint& address) {
    const PeerProber::Peer* peer = prober_.Find(address);
    return HasLiteralHost(address) && peer != nullptr && peer->was_tried && !peer->answer && !peer->timed_out;
  };
  const bool has_cluster = IsMember(view.raft) || classifier(view.raft).is_forked() || !view.upstream.empty();
  return !has_cluster && !setup_.join.empty() && std::ranges::all_of(setup_.join, is_closed) &&
         std::ranges::none_of(ProbeResults(view.raft), &ProbeResult::is_own_cluster);
}

std::vector<std::string> Lifecycle::JoinErrors(const Joining& joining) const {
  std::vector<std::string> errors;
  for (const auto& [address, refusal] : joining.rejections) errors.push_back(refusal);
  for (const Endpoint& address : setup_.join) {
    const PeerProber::Peer* peer = prober_.Find(address);
    if (peer != nullptr && !peer->error.empty()) errors.push_back(peer->error);
  }
  if (joining.rejections.empty() && !calls_.join_error.empty()) errors.push_back(calls_.join_error);
  return errors;
}

// A wrong `join` must not make a node serve the keys of another cluster. A node that repairs or has moved its directory
// is known to belong to its cluster, so the names of a running cluster can change one node at a time.
void Lifecycle::RejectOtherNames(Joining& joining, const Raft& raft) const {
  const bool is_known =
      setup_.mode == StartMode::kRejoin || directory_.record.former != Incarnation() || IsMember(raft);
  if (is_known || setup_.cluster_name.empty()) return;
  for (const ProbeResult& probe : ProbeResults(raft)) {
    const std::string& name = probe.profile().cluster_name;
    if (name.empty() || name == setup_.cluster_name) continue;
    joining.rejections[probe.address] = "the node at " + ToString(probe.address) + " has the `cluster_name` " +
                                        Printable(name) + ", and this one " + Printable(setup_.cluster_name) +
                                        ": correct `join`, or the name";
  }
}

void Lifecycle::Advance(Joining& joining, const View& view) {
  const Raft& raft = view.raft;
  if (joining.was_removed) {
    wait_ = {Wait::Reason::kRemoved};
    return;
  }
  if (HasMoved(view)) return Enter(Idle{});
  if (IsUnrecordedImport(raft) && FindSurvivor(raft)) return Enter(Imported{now_});
  if (!NeedsJoin(raft) && HasLeader(raft)) {
    AddNote({Note::Kind::kJoined});
    return StartRegistering(true);
  }
  ExtendDeadlineOnProgress(view.snapshot_progress + raft.log().end().value());
  if (!view.upstream.empty()) ExtendDeadline();
  RejectOtherNames(joining, raft);
  if (raft.log().last() ? WaitIfLeftBehind(view) : ChooseFork(raft)) return;
  const std::vector<std::string> errors = JoinErrors(joining);
  const bool is_lost =
      !HasLeader(raft) && JoinTargets(view).empty() && (LeaderGraceExpired() || !joining.rejections.empty());
  wait_ = {is_lost ? Wait::Reason::kNoLeader : Wait::Reason::kJoin, {}, errors.empty() ? "" : errors.back()};
  if (is_lost) wait_ = FindObstacle(raft).value_or(wait_);
  const bool is_exhausted = IsJoinExhausted(joining, view);
  joining.exhausted_since = is_exhausted ? std::optional(joining.exhausted_since.value_or(now_)) : std::nullopt;
  const Duration attempts = joining.rejections.empty() ? kRetryTimePerAddress * std::ssize(setup_.join) : Duration();
  if (now_ >= deadline_ || (is_exhausted && now_ >= *joining.exhausted_since + attempts)) {
    return Fail({ExitReason::kJoinFailed, {}, errors, FindObstacle(raft).value_or(Wait())});
  }
  AskToJoin(view);
}

// Binds an empty directory to a fork, and returns whether it has. That must precede the first entries, because they
// name the fork's parent cluster. The node does not wait for the fork to have a leader, because a cluster of two needs
// this node to elect one. The addresses in `join` take precedence, because a cloned cluster may claim this node too.
bool Lifecycle::ChooseFork(const Raft& raft) {
  std::optional<Endpoint> configured;
  std::optional<Endpoint> claiming;
  bool prefers_join = !HasTriedJoin();
  for (const ProbeResult& probe : ProbeResults(raft)) {
    const Profile& peer = probe.profile();
    if (peer.status != MemberStatus::kMember) continue;
    if (peer.cluster == cluster(raft)) return false;
    prefers_join |= probe.is_configured && peer.has_leader;
    if (peer.fork && probe.is_configured) configured = probe.address;
    if (peer.fork && probe.claims) claiming = probe.address;
  }
  const std::optional<Endpoint> chosen = configured || prefers_join ? configured : claiming;
  if (chosen) FollowFork(*chosen, directory_.id);
  return chosen.has_value();
}

// Returns whether the node must wait because a quorum has forked without it. A directory that has not moved follows a
// fork only after `confirm-move`, because the fork may be a test on copies.
bool Lifecycle::WaitIfLeftBehind(const View& view) {
  const std::optional<Wait> fork = HasLeader(view.raft) || !view.raft.log().last() ? std::nullopt : FindFork(view.raft);
  if (!fork || calls_.join || !JoinTargets(view).empty()) return false;
  wait_ = *fork;
  ExtendDeadline();
  return true;
}

// --- registering

void Lifecycle::StartRegistering(bool must_write) {
  AddNote({Note::Kind::kAwaitsLeader});
  Enter(Registering{.must_write = must_write, .pause = kRegisterBackoffMin});
}

void Lifecycle::Advance(Registering& registering, const View& view) {
  const Raft& raft = view.raft;
  // The quorum may need the receiver of a snapshot. A growing log is no progress, because each attempt appends to it.
  ExtendDeadlineOnProgress(view.snapshot_progress);
  if (!view.upstream.empty()) ExtendDeadline();  // the operator may take a day to migrate all members
  if (WaitIfLeftBehind(view)) return;
  const bool is_refused = raft.disk_refused() && IsMember(raft);
  if (IsUnrecordedImport(raft) && (is_refused || FindSurvivor(raft))) return Enter(Imported{now_});
  const std::optional<Endpoint> foreign_leader = FindForeignLeader(view);
  if (now_ >= deadline_) {
    if (foreign_leader) return Fail({ExitReason::kForeignCluster, *foreign_leader});
    if (registering.error && raft.leader()) return Fail({ExitReason::kTimeout, {}, {*registering.error}});
    return Fail({ExitReason::kTimeout, {}, {}, HasLeader(raft) ? Wait() : FindObstacle(raft).value_or(Wait())});
  }
  if (!HasLeader(raft)) {
    // A learner can be admitted before it has received any entry.
    const bool is_unreached = LeaderGraceExpired() && !raft.log().last();
    if (is_unreached && ChooseFork(raft)) return;
    if (LeaderGraceExpired())
      wait_ = FindObstacle(raft).value_or(
          Wait{is_unreached && JoinTargets(view).empty() ? Wait::Reason::kNoLeader : Wait::Reason::kNone});
    if (LeaderGraceExpired() && view.other_history && !wait_.needs_operator())
      wait_ = {Wait::Reason::kDiverged, *view.other_history};
    if (foreign_leader) wait_ = {Wait::Reason::kForeignLeader, *foreign_leader};
    // The node asks to join because the cluster may have removed it while it was down, or because it has just chosen a
    // fork.
    if (LeaderGraceExpired() || cluster(raft) != raft.cluster()) AskToJoin(view);
    return;
  }
  if (raft.disk_refused()) {
    // A directory that has moved has had two ids, and the leader may have recorded the other one.
    const bool was_replaced = IsMember(raft) && directory_.record.former == Incarnation();
    if (was_replaced) return Fail({ExitReason::kDirectoryRefused});
    return Enter(Joining{});
  }
  // A node with a corrupt state completes its start only after the repair, when it has restarted on the fetched state.
  if (HasCorruptState()) return ExtendDeadline();
  if (calls_.registration != Registration::kNone || now_ < registering.retry_at) return;
  AddNote({Note::Kind::kRegisters});
  out_.registration = calls_.registration = registering.must_write ? Registration::kWrite : Registration::kRead;
}

// Returns a node of a foreign cluster whose leader sends its log to this node. That leader may have stopped since its
// last message, so a probe must also find its cluster.
std::optional<Endpoint> Lifecycle::FindForeignLeader(const View& view) const {
  if (!view.hears_foreign_leader || !LeaderGraceExpired()) return std::nullopt;
  for (const ProbeResult& peer : ProbeResults(view.raft)) {
    if (peer.claims && !peer.is_own_cluster) return peer.address;
  }
  return std::nullopt;
}

// Registration usually begins with a read, so that a node whose record in the node table is current writes nothing.
void Lifecycle::Handle(const RegistrationEnded& ended, const View& view) {
  const Raft& raft = view.raft;
  const Registration call = std::exchange(calls_.registration, Registration::kNone);
  CHECK(call != Registration::kNone);
  if (!std::holds_alternative<Registering>(state_)) return;  // the leader has refused the directory in the meantime
  auto& registering = std::get<Registering>(state_);
  const bool is_read = call == Registration::kRead;
  // The next leader may have replaced the entry that admitted this node.
  const bool read_succeeded = is_read && !ended.error;
  const bool write_failed = !is_read && ended.error;
  if ((read_succeeded || write_failed) && HasLeader(raft) && !IsMember(raft)) return Enter(Joining{});
  if (is_read && (ended.error || !view.is_registered)) {
    out_.registration = calls_.registration = Registration::kWrite;
  } else if (ended.error) {
    AddNote({Note::Kind::kRetriesRegistration, {}, *ended.error, registering.pause});
    registering.error = ended.error;
    registering.retry_at = now_ + registering.pause;
    registering.pause = std::min(registering.pause * 2, kRegisterBackoffMax);
  } else if (raft.disk_refused()) {
    registering.retry_at = now_ + kRegisterBackoffMin;
  } else {
    out_.has_started = true;
    Enter(Serving{});
  }
}

// --- serving

// A serving node may still have to join: its start can complete before it is a voter, and a join request from a copy of
// its directory can take its vote away.
void Lifecycle::Advance(Serving& serving, const View& view) {
  if (serving.was_removed && IsMember(view.raft) && HasLeader(view.raft)) serving.was_removed = false;
  if (serving.was_removed) wait_ = {Wait::Reason::kRemoved};
  if (serving.was_removed || WaitIfLeftBehind(view)) return;
  // A learner can complete its start before it has received any entry.
  if (!view.raft.log().last() && LeaderGraceExpired() && ChooseFork(view.raft)) return;
  if (LeaderGraceExpired() && view.other_history) wait_ = {Wait::Reason::kDiverged, *view.other_history};
  if (NeedsJoin(view.raft) || LeaderGraceExpired()) AskToJoin(view);
  if (!is_storing_) YieldToOlderCluster(view);
}

}  // namespace metasrv::lifecycle
