// Joining, registering and serving (config-and-cli.md §5.3, §6.2).
#include <algorithm>
#include <utility>

#include "common/check.h"
#include "node/lifecycle/lifecycle.h"

namespace metasrv::lifecycle {
namespace {

constexpr std::uint64_t kJoinPauseMinMillis = 100;
constexpr std::uint64_t kJoinPauseSpreadMillis = 600;
constexpr Duration kAttemptsPerAddress = Duration::Seconds(2);
constexpr Duration kFirstPause = Duration::Millis(500);
constexpr Duration kLongestPause = Duration::Seconds(5);

}  // namespace

// --- the join request

bool Lifecycle::NeedsJoin(const Raft& raft) const {
  return !IsMember(raft) || raft.disk_refused() || (wants_vote_ && !raft.membership().IsVoter(setup_.node));
}

bool Lifecycle::HasTriedJoin() const {
  return std::ranges::all_of(setup_.join, [&](const auto& at) { return survey_.WasTried(at); });
}

// The configured addresses come first. An empty directory asks others only if they claim it.
std::vector<Endpoint> Lifecycle::JoinTargets(const View& view) const {
  const Raft& raft = view.raft;
  const auto* joining = std::get_if<Joining>(&state_);
  // A configured member of another cluster is asked too, so that the operator gets its refusal.
  const bool asks_any = joining != nullptr && !kinship(raft).is_forked();
  std::vector<Endpoint> configured;
  std::vector<Endpoint> others;
  for (const Sighting& sighting : Sightings(raft)) {
    const Profile& peer = sighting.profile();
    if (!peer.has_leader && peer.standing != Standing::kUnknown) continue;
    if (joining != nullptr && joining->refusals.contains(sighting.address)) continue;
    if (sighting.endangers_import) continue;
    if (sighting.is_configured && (sighting.is_ours || asks_any)) {
      configured.push_back(sighting.address);
    } else if (sighting.is_ours && (sighting.claims || raft.log().last() || kinship(raft).is_forked())) {
      others.push_back(sighting.address);
    }
  }
  const bool was_refused = joining != nullptr && !joining->refusals.empty();
  return !configured.empty() || !HasTriedJoin() || was_refused ? configured : others;
}

// The old process is not at the former address: that leads here, or the operator has said so.
bool Lifecycle::OwnsFormerAddress() const {
  const auto* moved = std::get_if<Moved>(&state_);
  if (moved == nullptr) return directory_.record.former == directory_.id;
  const Survey::Peer* peer = survey_.Find(moved->from);
  return moved->from == setup_.address ||
         (peer != nullptr && peer->answer && peer->answer->profile.life == setup_.life);
}

Endpoint Lifecycle::RecordedAddress(const View& view) const {
  const auto found = view.addresses.find(setup_.node);
  return found == view.addresses.end() ? setup_.address : found->second;
}

JoinRequest Lifecycle::RequestFor(const View& view) const {
  const Raft& raft = view.raft;
  const bool is_recorded = raft.membership().identity.Recorded(setup_.node) == directory_.id && !raft.disk_refused();
  const bool is_starting = !std::holds_alternative<Serving>(state_);
  // A recorded voter loses its place only by a removal, which an earlier release may have made without a fence.
  const bool may_join_anew = !setup_.join.empty() && is_starting && (may_return_ || !is_recorded);
  const bool asks_last_removal = may_return_ && is_starting && !last_removal_;
  return {
      .node = setup_.node,
      .address = setup_.address,
      .directory = directory_.id,
      .cluster = cluster(raft),
      .learner = !wants_vote_,
      .has_moved = directory_.record.former != Incarnation() && raft.membership().Contains(setup_.node) && !is_recorded,
      // A learner that has moved back is joining, not moved, although the leader may have promoted its former id.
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
  // Two copies of one directory must not take the leader's attention from each other for ever.
  const std::uint64_t pause = kJoinPauseMinMillis + MixHash(setup_.life, calls_.join_count) % kJoinPauseSpreadMillis;
  calls_.next_join_at = now_ + Duration::Millis(static_cast<std::int64_t>(pause));
  calls_.join_error = ended.detail;
  if (auto* serving = std::get_if<Serving>(&state_)) {
    serving->was_removed = ended.result == Result::kRemoved;
  } else if (ended.result == Result::kRemoved && may_return_) {
    Enter(Joining{.was_removed = true});
  } else if (ended.result == Result::kRemoved) {
    Fail({ExitReason::kRemoved});
  } else if (const auto* moved = std::get_if<Moved>(&state_); moved != nullptr && ended.result == Result::kCopy) {
    if (!OwnsFormerAddress()) Fail({ExitReason::kCopy, moved->from});
  } else if (auto* joining = std::get_if<Joining>(&state_)) {
    if (ended.result == Result::kRefused) joining->refusals[asked] = ended.detail;
    if (ended.result != Result::kJoined) return;
    Tell({Note::Kind::kJoined});
    StartRegistering(true);
  }
}

// --- joining

bool Lifecycle::IsHopeless(const Joining& joining, const View& view) const {
  if (calls_.join || !JoinTargets(view).empty()) return false;
  if (!joining.refusals.empty()) return true;
  // The last volume was lost while this node was joining. Its next start bootstraps or restores.
  if (setup_.mode == StartMode::kIfAllAreEmpty && MayBeFirst(view.raft) && !FindPeerWithData(view.raft)) return true;
  const auto is_closed = [&](const Endpoint& address) {
    const Survey::Peer* peer = survey_.Find(address);
    return IsFixed(address) && peer != nullptr && peer->was_tried && !peer->answer && !peer->timed_out;
  };
  const bool has_place = IsMember(view.raft) || kinship(view.raft).is_forked() || !view.upstream.empty();
  return !has_place && !setup_.join.empty() && std::ranges::all_of(setup_.join, is_closed) &&
         std::ranges::none_of(Sightings(view.raft), &Sighting::is_ours);
}

std::vector<std::string> Lifecycle::JoinErrors(const Joining& joining) const {
  std::vector<std::string> errors;
  for (const auto& [address, refusal] : joining.refusals) errors.push_back(refusal);
  for (const Endpoint& address : setup_.join) {
    const Survey::Peer* peer = survey_.Find(address);
    if (peer != nullptr && !peer->error.empty()) errors.push_back(peer->error);
  }
  if (joining.refusals.empty() && !calls_.join_error.empty()) errors.push_back(calls_.join_error);
  return errors;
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
    Tell({Note::Kind::kJoined});
    return StartRegistering(true);
  }
  if (std::exchange(progress_, view.progress) != view.progress || !view.upstream.empty()) ExtendDeadline();
  if (raft.log().last() ? IsLeftBehind(view) : ChooseFork(raft)) return;
  const std::vector<std::string> errors = JoinErrors(joining);
  const bool is_lost = !HasLeader(raft) && JoinTargets(view).empty() && (IsLonely() || !joining.refusals.empty());
  wait_ = {is_lost ? Wait::Reason::kNoLeader : Wait::Reason::kJoin, {}, errors.empty() ? "" : errors.back()};
  if (is_lost) wait_ = FindObstacle(raft).value_or(wait_);
  const bool is_hopeless = IsHopeless(joining, view);
  joining.hopeless_since = is_hopeless ? std::optional(joining.hopeless_since.value_or(now_)) : std::nullopt;
  const Duration attempts = joining.refusals.empty() ? kAttemptsPerAddress * std::ssize(setup_.join) : Duration();
  if (now_ >= deadline_ || (is_hopeless && now_ >= *joining.hopeless_since + attempts)) {
    return Fail({ExitReason::kJoinFailed, {}, errors, FindObstacle(raft).value_or(Wait())});
  }
  AskToJoin(view);
}

// An empty directory binds itself to a fork before the first entries, which name the fork's parent. It does not wait
// for a leader, for whose election a pair needs it. The configured addresses come first: a clone may claim the node
// too.
bool Lifecycle::ChooseFork(const Raft& raft) {
  std::optional<Endpoint> configured;
  std::optional<Endpoint> claiming;
  bool prefers_join = !HasTriedJoin();
  for (const Sighting& sighting : Sightings(raft)) {
    const Profile& peer = sighting.profile();
    if (peer.standing != Standing::kMember) continue;
    if (peer.cluster == cluster(raft)) return false;
    prefers_join |= sighting.is_configured && peer.has_leader;
    if (peer.fork && sighting.is_configured) configured = sighting.address;
    if (peer.fork && sighting.claims) claiming = sighting.address;
  }
  const std::optional<Endpoint> chosen = configured || prefers_join ? configured : claiming;
  if (chosen) Follow(*chosen, directory_.id);
  return chosen.has_value();
}

// An unmoved directory follows a fork only at the operator's word: the fork may be a test on copies.
bool Lifecycle::IsLeftBehind(const View& view) {
  const std::optional<Wait> fork = HasLeader(view.raft) || !view.raft.log().last() ? std::nullopt : FindFork(view.raft);
  if (!fork || calls_.join || !JoinTargets(view).empty()) return false;
  wait_ = *fork;
  ExtendDeadline();
  return true;
}

// --- registering

void Lifecycle::StartRegistering(bool must_write) {
  Tell({Note::Kind::kAwaitsLeader});
  Enter(Registering{.must_write = must_write, .pause = kFirstPause});
}

void Lifecycle::Advance(Registering& registering, const View& view) {
  const Raft& raft = view.raft;
  if (!view.upstream.empty()) ExtendDeadline();  // the operator may take a day to replace all members
  if (IsLeftBehind(view)) return;
  const bool is_refused = raft.disk_refused() && IsMember(raft);
  if (IsUnrecordedImport(raft) && (is_refused || FindSurvivor(raft))) return Enter(Imported{now_});
  const std::optional<Endpoint> foreign_leader = FindForeignLeader(view);
  if (now_ >= deadline_) {
    if (foreign_leader) return Fail({ExitReason::kForeignCluster, *foreign_leader});
    if (registering.error && raft.leader()) return Fail({ExitReason::kTimeout, {}, {*registering.error}});
    return Fail({ExitReason::kTimeout, {}, {}, HasLeader(raft) ? Wait() : FindObstacle(raft).value_or(Wait())});
  }
  if (!HasLeader(raft)) {
    // A learner can be admitted before it has an entry.
    const bool is_unreached = IsLonely() && !raft.log().last();
    if (is_unreached && ChooseFork(raft)) return;
    if (IsLonely())
      wait_ = FindObstacle(raft).value_or(
          Wait{is_unreached && JoinTargets(view).empty() ? Wait::Reason::kNoLeader : Wait::Reason::kNone});
    if (IsLonely() && view.other_history && !wait_.needs_operator())
      wait_ = {Wait::Reason::kDiverged, *view.other_history};
    if (foreign_leader) wait_ = {Wait::Reason::kForeignLeader, *foreign_leader};
    // The cluster may have removed this node while it was down, or it has just chosen a fork.
    if (IsLonely() || cluster(raft) != raft.cluster()) AskToJoin(view);
    return;
  }
  if (raft.disk_refused()) {
    // A directory that has moved has had two ids, and the leader may have recorded the other one.
    const bool was_replaced = IsMember(raft) && directory_.record.former == Incarnation();
    return was_replaced ? Fail({ExitReason::kDirectoryRefused}) : Enter(Joining{});
  }
  // The start ends after the repair, on the fetched state.
  if (LacksState()) return ExtendDeadline();
  if (calls_.registration != Registration::kNone || now_ < registering.retry_at) return;
  Tell({Note::Kind::kRegisters});
  out_.registration = calls_.registration = registering.must_write ? Registration::kWrite : Registration::kRead;
}

// That leader may have stopped since its last message, so a survey must find it too.
std::optional<Endpoint> Lifecycle::FindForeignLeader(const View& view) const {
  if (!view.hears_foreign_leader || !IsLonely()) return std::nullopt;
  for (const Sighting& peer : Sightings(view.raft)) {
    if (peer.claims && !peer.is_ours) return peer.address;
  }
  return std::nullopt;
}

// A node that starts where it always was writes nothing.
void Lifecycle::Handle(const RegistrationEnded& ended, const View& view) {
  const Raft& raft = view.raft;
  const Registration call = std::exchange(calls_.registration, Registration::kNone);
  CHECK(call != Registration::kNone);
  if (!std::holds_alternative<Registering>(state_)) return;  // the leader has refused the directory meanwhile
  auto& registering = std::get<Registering>(state_);
  const bool is_read = call == Registration::kRead;
  // The next leader may have replaced the entry that admitted this node.
  const bool read_succeeded = is_read && !ended.error;
  const bool write_failed = !is_read && ended.error;
  if ((read_succeeded || write_failed) && HasLeader(raft) && !IsMember(raft)) return Enter(Joining{});
  if (is_read && (ended.error || !view.is_registered)) {
    out_.registration = calls_.registration = Registration::kWrite;
  } else if (ended.error) {
    Tell({Note::Kind::kRetriesRegistration, {}, *ended.error, registering.pause});
    registering.error = ended.error;
    registering.retry_at = now_ + registering.pause;
    registering.pause = std::min(registering.pause * 2, kLongestPause);
  } else if (raft.disk_refused()) {
    registering.retry_at = now_ + kFirstPause;
  } else {
    out_.has_started = true;
    Enter(Serving{});
  }
}

// --- serving

// A start can end without a vote, and an exchange that a copy began can take the vote away.
void Lifecycle::Advance(Serving& serving, const View& view) {
  if (serving.was_removed && IsMember(view.raft) && HasLeader(view.raft)) serving.was_removed = false;
  if (serving.was_removed) wait_ = {Wait::Reason::kRemoved};
  if (serving.was_removed || IsLeftBehind(view)) return;
  // A learner can finish its start before it has an entry.
  if (!view.raft.log().last() && IsLonely() && ChooseFork(view.raft)) return;
  if (IsLonely() && view.other_history) wait_ = {Wait::Reason::kDiverged, *view.other_history};
  if (NeedsJoin(view.raft) || IsLonely()) AskToJoin(view);
  if (!is_storing_) YieldToOlderCluster(view);
}

}  // namespace metasrv::lifecycle
