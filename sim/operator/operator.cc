#include "sim/operator/operator.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/remedy_action.h"

namespace metasrv::sim {
namespace {

constexpr Duration kMemberPollInterval = Duration::Millis(250);
constexpr std::uint64_t kRestartPauseMinMs = 200;
constexpr Duration kVisitIntervalMax = Duration::Millis(2500);
// The operator waits for this long before it helps a node that finds no peer.
constexpr Duration kPeerSearchTimeout = Duration::Seconds(8);
// The probability that the operator deletes a non-member machine that exits with an unusable directory.
constexpr std::uint32_t kRetirePpm = 200'000;
constexpr io::DrawKind kRestart("operator.restart");
constexpr io::DrawKind kVisit("operator.visit");
constexpr io::DrawKind kRetire("operator.retire");

// Caps `span`, so that the operator inspects and helps a starting node before the start times out.
Duration CapByStartTimeout(const RunOptions& options, Duration span) {
  return std::min(span, Millis(options.start_timeout_ms / 4));
}

// Each of these remedies ends with the restore of a backup if a majority is lost for good.
bool CoversLostQuorum(Remedy::Action action) {
  using enum Remedy::Action;
  return std::ranges::count(std::array{kStartVoters, kStartSilentVoters, kStartOrNameMembers, kSalvage,
                                       kStartVotersOrSalvage, kSalvageSetAside, kExportDirectory},
                            action) > 0;
}

}  // namespace

Operator::Operator(io::World& world, const RunOptions& options, Cluster& cluster, Roster& roster, Probes& probes)
    : world_(world), options_(options), cluster_(cluster), roster_(roster), probes_(probes) {
  for (const NodeId node : cluster.nodes()) members_[node] = {.has_single = node == NodeId(1)};
  cluster_.SetSupervisor(*this);
  world_.After(kMemberPollInterval, [this] { PollMembers(); });
}

// --- Configurations

void Operator::NameAllInJoin(NodeId machine) {
  if (options_.bootstrap_if_empty == 0) Of(machine).has_single = false;
  Of(machine).join_names_all = true;
}

void Operator::SetJoinGroup(const NodeSet& copies) {
  for (const NodeId copy : copies) join_groups_[copy] = copies;
}

bool Operator::IsRemovalRequestedOrDone(NodeId machine) const {
  return roster_.removal(machine) == Removal::kRequested || roster_.Left(machine);
}

bool Operator::HasLeader() const {
  return std::ranges::any_of(cluster_.ids(), [this](NodeId machine) {
    return cluster_.Running(machine) && cluster_.Find(machine)->raft().leads() && !triage_->IsForeign(machine);
  });
}

std::vector<Endpoint> Operator::JoinOf(NodeId machine) {
  const bool is_in_group = !roster_.IsMember(machine) && join_groups_.contains(machine);
  std::vector<NodeId> peers = is_in_group ? join_groups_.at(machine) : roster_.Members();
  // A node keeps the `join` with which it has joined, even if the first node moves or leaves.
  const bool is_as_joined = is_in_group || (board_.HasServed(machine) && !Of(machine).join_names_all);
  if (options_.join_first != 0 && is_as_joined && peers.front() != machine) peers.resize(1);
  std::vector<Endpoint> join;
  for (const NodeId peer : peers) {
    if (peer != machine) join.push_back(cluster_.EndpointOf(peer));
  }
  return join;
}

node::NodeOptions Operator::Configure(NodeId machine) {
  const NodeId node = cluster_.NodeOf(machine);
  const bool is_member = roster_.IsMember(machine);
  Member& member = Of(machine);
  has_formed_ |= board_.DirectoryOf(machine).is_imported;
  // After a move, no member may claim an empty `single` node (docs/operate/move-node.md).
  const bool has_moved = std::ranges::any_of(roster_.Members(), [this](NodeId one) {
    return cluster_.EndpointOf(one) != FirstEndpointOf(cluster_.NodeOf(one));
  });
  if (has_moved && has_formed_ && options_.nodes > 1 && options_.bootstrap_if_empty == 0) member.has_single = false;
  node::NodeOptions options = options_.ToNodeOptions(node);
  options.raft_advertise = cluster_.EndpointOf(machine);
  options.grpc_advertise = ToString(ApiEndpointOf(machine));
  options.learner = cluster_.LearnsOnly(machine);
  const bool is_neighbour = cluster_.IsNeighbour(machine) && !is_member;
  options.single = is_neighbour ? join_groups_.at(machine).front() == machine : member.has_single;
  if (!options.single && (is_neighbour || !IsRemovalRequestedOrDone(machine))) options.join = JoinOf(machine);
  // With `bootstrap_if_empty` a removed node keeps its `join`, and stays out of the cluster while it keeps its data.
  const bool has_data = !IsEmpty(machine);
  if (options_.bootstrap_if_empty != 0 && !is_neighbour &&
      (IsRemovalRequestedOrDone(machine) ? has_data : options.single || options_.bootstrap_if_empty == kOnAllVoters)) {
    options.join = JoinOf(machine);
    options.bootstrap_if_empty =
        !options.join.empty() && !options.learner && roster_.removal(machine) != Removal::kRejoining;
    if (options.learner && IsRemovalRequestedOrDone(machine)) options.join.clear();
    options.single = options.single && options.join.empty();
  }
  if (is_member) {
    const std::optional<NodeId> advised = member.advised_join ? MachineAt(*member.advised_join) : std::nullopt;
    if (has_data || !advised || !triage_->IsInProduction(*advised)) member.advised_join.reset();
    if (member.advised_join && !options.join.empty()) options.join = {*member.advised_join};
    member.join = options.join;
    member.started_at = world_.now();
    member.advice.clear();
  }
  return options;
}

// --- Reading advice

void Operator::OnExit(NodeId machine, const node::Exit& exit) {
  roster_.Refresh();
  if (exit.reason == ExitReason::kJoinFailed) probes_.Hit(Probe::k_join_retried);
  if (exit.reason == ExitReason::kCopy) probes_.Hit(Probe::k_copy_refused);
  if (exit.reason == ExitReason::kDirectoryRefused) probes_.Hit(Probe::k_old_disk_refused);
  StartSoon(machine);
  if (roster_.IsMember(machine)) return FollowAdvice(machine, {cluster_.NodeOf(machine), exit.remedy});
  const bool is_useless = RejectsDirectory(exit.reason) || exit.reason == ExitReason::kStartFailed;
  if (is_useless && world_.draws().Chance(kRetire, io::ActorOf(machine), kRetirePpm)) roster_.Retire(machine);
}

void Operator::PollMembers() {
  roster_.Refresh();
  for (const NodeId machine : roster_.Members()) {
    has_formed_ |= board_.HasServed(machine);
    FinishRejoin(machine);
    if (!is_absent_ && cluster_.Running(machine) && world_.now() >= Of(machine).visit_at) Visit(machine);
  }
  world_.After(kMemberPollInterval, [this] { PollMembers(); });
}

// Most findings resolve themselves, so the operator acts only on advice that it sees on two visits in a row.
void Operator::Visit(NodeId machine) {
  const auto pause =
      world_.draws().Between(kVisit, io::ActorOf(machine), 0, CapByStartTimeout(options_, kVisitIntervalMax).millis());
  Of(machine).visit_at = world_.now() + Millis(pause);
  for (const Advice& advice : std::exchange(Of(machine).advice, cluster_.AdviceOf(machine))) {
    const bool stands = cluster_.Running(machine) && std::ranges::count(Of(machine).advice, advice) > 0;
    if (stands && members_.contains(advice.node)) FollowAdvice(machine, advice);
  }
}

// --- Following advice

// Applies the remedy that `machine` advises.
void Operator::FollowAdvice(NodeId machine, const Advice& advice) {
  using enum Remedy::Action;
  const NodeId subject = roster_.MemberOf(advice.node);
  const std::optional<NodeId> other = MachineAt(advice.remedy.address);
  const bool is_all_up = repaired_at_ && world_.now() >= std::max(*repaired_at_, Of(machine).started_at) +
                                                             CapByStartTimeout(options_, kPeerSearchTimeout);
  if (CoversLostQuorum(advice.remedy.action) && triage_->IsQuorumLost()) return RestoreQuorum();
  switch (advice.remedy.action) {
    case kStartFormerVoter:
      for (const NodeId voter : roster_.Members()) {
        const bool is_meant = FirstEndpointOf(cluster_.NodeOf(voter)) == advice.remedy.address;
        if (is_meant && !other && IsEmpty(voter)) WipeAndRestart(voter, advice.remedy.address);
      }
      [[fallthrough]];
    case kStartMember:
    case kStartOrRemoveMember:
    case kStartVoters:
    case kStartSilentVoters:
    case kStartOrNameMembers:
    case kStartOrNameMovedVoters:
    case kStartSurvivors:
    case kStartVotersOrSalvage:
    case kSalvageSetAside:
      if (!UpdateJoin(machine)) UpdateJoin(subject);
      return;
    case kConfirmMove:
      if (!UpdateJoin(machine) && (is_all_up || !board_.HasOtherDirectory(machine)))
        ConfirmMove(machine, Probe::k_move_confirmed);
      return;
    case kConfirmPledge: {
      // Confirm moves first, because a node that waits for that may be the intended leader.
      const auto asks = [](const auto& member) {
        return !member.second.advice.empty() && member.second.advice.front().remedy.action == kConfirmMove;
      };
      if (!UpdateJoin(machine) && is_all_up && std::ranges::none_of(members_, asks))
        ConfirmMove(machine, Probe::k_move_confirmed);
      return;
    }
    case kConfirmFork:
    case kStartOriginals:
    case kBackUpOrCorrectJoin:
    case kRestoreLikeOthers:
      if (other) ChooseCluster(machine, advice, *other);
      return;
    case kBackUpAndJoin:
      if (cluster_.Running(subject) && triage_->IsDispensable(subject)) WipeClusterOf(subject);
      return;
    case kExportDirectory:
      if (triage_->IsDispensable(machine)) SaveAndWipe(machine);
      return;
    case kSalvage:
      if (triage_->CanRefill(machine)) SaveAndWipe(machine);
      return;
    case kMoveDataAwayAndJoin:
    case kReplaceDiskAndJoin:
      if (triage_->CanRefill(machine)) WipeAndRestart(machine);
      return;
    case kReturnToAddress:
      if (!other) WipeAndRestart(machine, advice.remedy.address);
      return;
    case kRejoin: return OnReportedRemoved(subject);
    case kStopOriginal:
      if (other) roster_.Retire(*other);
      return;
    default: return;
  }
}

// The subject of `advice` has met `other`, which belongs to another cluster. Only the operator knows which is real.
void Operator::ChooseCluster(NodeId machine, const Advice& advice, NodeId other) {
  using enum Remedy::Action;
  const NodeId subject = roster_.MemberOf(advice.node);
  if (triage_->IsInProduction(other) && !triage_->IsInProduction(subject)) {
    if (advice.remedy.action == kConfirmFork) return ConfirmMove(machine, Probe::k_fork_confirmed);
    if (advice.remedy.action == kBackUpOrCorrectJoin) Of(subject).advised_join = advice.remedy.address;
    return SaveAndWipe(subject);
  }
  if (UpdateJoin(subject) || !triage_->IsForeign(other)) return;
  if (roster_.IsMember(other)) return WipeClusterOf(other);
  if (!cluster_.IsNeighbour(other)) roster_.Retire(other);
}

std::optional<NodeId> Operator::MachineAt(const Endpoint& address) const {
  const auto found = std::ranges::find(cluster_.ids(), address, [this](NodeId id) { return cluster_.EndpointOf(id); });
  return found == cluster_.ids().end() ? std::nullopt : std::optional(*found);
}

// The supervisor restarts nodes anyway. So advice to start members leaves the operator one task: to put the members'
// current addresses into `join`.
bool Operator::UpdateJoin(NodeId machine) {
  Member& member = Of(machine);
  const auto is_unnamed = [&](NodeId peer) {
    const Endpoint& address = cluster_.EndpointOf(peer);
    return peer != machine && std::ranges::count(member.join, address) == 0 &&
           address != FirstEndpointOf(cluster_.NodeOf(peer));
  };
  const bool is_well = cluster_.Ready(machine) && !triage_->IsDispensable(machine);
  const bool must_bootstrap = member.has_single && member.join.empty() && !has_formed_;
  if (is_well || must_bootstrap || (IsRemovalRequestedOrDone(machine) && HasLeader())) return false;
  if (!cluster_.Running(machine) || world_.now() < member.started_at + CapByStartTimeout(options_, kPeerSearchTimeout))
    return false;
  const bool is_foreign = triage_->IsDispensable(machine) && !member.join_names_all;
  if (!is_foreign && std::ranges::none_of(roster_.Members(), is_unnamed)) return false;
  world_.Note("the operator gives " + Name(machine) + " the new addresses");
  NameAllInJoin(machine);
  // The cluster may need a node that is being removed, so the operator abandons the removal.
  if (IsRemovalRequestedOrDone(machine)) {
    Rejoin(machine);
  } else {
    Restart(machine);
  }
  return true;
}

void Operator::Restart(NodeId machine) {
  cluster_.Kill(machine);
  cluster_.Start(machine);
}

void Operator::StartSoon(NodeId machine) {
  const std::uint64_t pause =
      kRestartPauseMinMs + world_.draws().Between(kRestart, io::ActorOf(machine), 0, options_.restart_spread_ms);
  world_.After(Millis(pause), [this, machine] { cluster_.Start(machine); });
}

void Operator::ConfirmMove(NodeId machine, Probe probe) {
  world_.Note("the operator confirms a move to " + Name(machine));
  probes_.Hit(probe);
  // The confirmation may unblock the other nodes, so wait for them again.
  if (repaired_at_) repaired_at_ = world_.now();
  cluster_.admin().Get(machine, "/v1/ctrl/confirm_move");
}

void Operator::SaveAndWipe(NodeId machine) {
  triage_->OnSaved(machine);
  WipeAndRestart(machine);
}

void Operator::WipeClusterOf(NodeId machine) {
  const ClusterId foreign = cluster_.Running(machine) ? cluster_.Find(machine)->cluster() : ClusterId();
  for (const NodeId other : roster_.Members()) {
    const bool has_joined =
        foreign != ClusterId() && cluster_.Running(other) && cluster_.Find(other)->cluster() == foreign;
    if (other == machine || has_joined) SaveAndWipe(other);
  }
}

void Operator::WipeAndRestart(NodeId machine, const std::optional<Endpoint>& address) {
  world_.Note("the operator empties the directory of " + Name(machine) +
              (address ? ", and starts it at " + ToString(*address) : ""));
  probes_.Hit(address ? Probe::k_returned_to_address : Probe::k_emptied_on_advice);
  triage_->OnEmptying(machine);
  cluster_.Crash(machine);
  cluster_.WipeDisk(machine);
  if (has_formed_) NameAllInJoin(machine);
  if (address) cluster_.machine(machine).MoveTo({address->host, cluster_.EndpointOf(machine).port});
  StartSoon(machine);
}

}  // namespace metasrv::sim
