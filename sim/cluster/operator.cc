#include "sim/cluster/operator.h"

#include <algorithm>
#include <ranges>

#include "consensus/core.h"
#include "node/peers/addresses.h"
#include "sim/checkers/exit_check.h"
#include "sim/checkers/histories.h"

namespace metasrv::sim {
namespace {

constexpr Duration kLookInterval = Duration::Millis(250);
constexpr Duration kRestartPause = Duration::Millis(200);
constexpr Duration kReplacePause = Duration::Seconds(1);
constexpr Duration kHelpDelayMax = Duration::Seconds(5);
constexpr Duration kStartPatienceMax = Duration::Seconds(10);
constexpr std::uint32_t kRetirePpm = 200'000;  // of the exits of machines that are no members
constexpr io::DrawKind kHelpDelay("operator.help_delay");
constexpr io::DrawKind kRetire("operator.retire");

// The operator looks into a start, and helps it, before it times out.
Duration WithinStart(const RunOptions& options, Duration span) {
  return std::min(span, Duration::Millis(static_cast<std::int64_t>(options.start_timeout_ms / 3)));
}

// A fork finds the members of its parent that its founder knew. Any other directory of an earlier cluster looks for a
// leader until its start times out.
bool IsUnknownToFork(NodeId node, ClusterId bound, const std::vector<Membership>& memberships) {
  if (memberships.empty() || bound == ClusterId()) return false;
  const MembershipIdentity& identity = memberships.front().identity;
  if (!identity.fork || identity.cluster == bound) return false;
  return identity.fork->parent != bound || std::ranges::count(identity.fork->former, node, &FormerAddress::node) == 0;
}

// The other voter of a pair is in every quorum, so a replacement in its log stands before it is committed.
bool IsReplacedInPair(Cluster& cluster, const Directory& directory, const std::vector<Membership>& memberships) {
  return std::ranges::any_of(cluster.ids(), [&](NodeId other) {
    if (cluster.NodeOf(other) == directory.node || !cluster.Running(other)) return false;
    const Membership& own = cluster.Find(other)->raft().membership();
    const auto is_own = [&](const Membership& possible) {
      return possible == own && possible.identity == own.identity;
    };
    const auto has_other = [&](const NodeSet& voters) { return Contains(voters, cluster.NodeOf(other)); };
    return own.Voters().size() == 2 && own.IsVoter(directory.node) && std::ranges::all_of(own.configs, has_other) &&
           std::ranges::any_of(memberships, is_own) && HoldsVote(cluster.DirectoryOf(other), own) &&
           !HoldsVote(directory, own);
  });
}

// The directory has pledged to one that has counted it for a fork, or may still do so.
bool HasLivePledge(Cluster& cluster, NodeId machine, const std::vector<Membership>& memberships) {
  const auto record_of = [&](NodeId id) {
    return cluster.storage(id).IssuedLog().record.value_or(io::DirectoryRecord());
  };
  const Incarnation pledge = record_of(machine).pledge;
  const auto may_count = [&](NodeId id) {
    return record_of(id).former == pledge && cluster.DirectoryOf(id).is_moved &&
           cluster.storage(id).IssuedLog().incarnation != pledge;
  };
  const auto has_counted = [&](const Membership& membership) {
    return membership.identity.fork && membership.identity.cluster != cluster.Find(machine)->cluster() &&
           HoldsVote(cluster.DirectoryOf(machine), membership);
  };
  return pledge != Incarnation() &&
         (std::ranges::any_of(cluster.ids(), may_count) || std::ranges::any_of(memberships, has_counted));
}

// The voters whose removal a leader is confirming. It counts the answers of directories that are lost afterwards.
NodeSet RemovalsInConfirmation(const Raft& raft) {
  NodeSet nodes;
  const auto* leader = std::get_if<Leader>(&raft.core().role());
  if (leader == nullptr) return nodes;
  for (const Change& change : leader->changes.changes()) {
    if (change.round != 0) nodes = With(nodes, change.request.node);
  }
  return nodes;
}

}  // namespace

Operator::Operator(io::World& world, const RunOptions& options, Cluster& cluster, Probes& probes)
    : world_(world), options_(options), cluster_(cluster), probes_(probes) {
  for (const NodeId node : cluster.nodes()) members_[node] = {.machine = node, .has_single = node == NodeId(1)};
  if (options.disaster != 0) return;  // it would act on what the checkers of histories know
  cluster_.SetSupervisor(*this);
  world_.After(kLookInterval, [this] { Look(); });
}

// --- What the operator knows

Judges& Operator::judges() const { return cluster_.histories().main().judges; }

std::vector<NodeId> Operator::Members() const {
  std::vector<NodeId> machines;
  for (const Member& member : members_ | std::views::values) machines.push_back(member.machine);
  return machines;
}

Situation Operator::situation() const {
  Situation situation = cluster_.SituationOf(cluster_.histories().main());
  for (const auto& [node, member] : members_) {
    if (member.removal != Removal::kNone) situation.leaving.push_back(node);
  }
  for (const NodeId machine : Members()) {
    if (!cluster_.Running(machine) || !cluster_.histories().InMain(machine)) continue;
    situation.leaving = Union(situation.leaving, RemovalsInConfirmation(cluster_.Find(machine)->raft()));
  }
  return situation;
}

bool Operator::Tolerates(Hazard hazard, const NodeSet& machines) const {
  const auto is_ours = [this](NodeId machine) { return IsMember(machine) && cluster_.histories().InMain(machine); };
  return std::ranges::all_of(machines, is_ours) && sim::Tolerates(situation(), hazard, machines);
}

std::optional<Endpoint> Operator::RecordedAddress(NodeId node) const {
  const auto table = judges().history().Nodes();
  // An import, or the archive of a lost cluster, has recorded the first addresses before any node has applied them.
  const bool is_recorded = judges().Memberships().empty() ? options_.if_empty != 0 : IsListed(node);
  if (table.empty() && is_recorded) return FirstEndpointOf(node);
  const auto found = table.find(node);
  return found == table.end() ? std::nullopt : std::optional(node::EndpointOf(found->second));
}

bool Operator::IsListed(NodeId node) const {
  return std::ranges::all_of(judges().Memberships(), [&](const Membership& members) { return members.Contains(node); });
}

bool Operator::MayHoldVote(NodeId machine) const {
  const Directory directory = cluster_.DirectoryOf(machine);
  if (directory.health == Health::kEmpty) return false;
  const auto holds = [&](const Membership& membership) { return HoldsVote(directory, membership); };
  const std::vector<Membership> memberships = judges().Memberships();
  return cluster_.histories().InMain(machine) && std::ranges::any_of(memberships, holds) &&
         !(directory.is_moved && IsReplacedInPair(cluster_, directory, memberships));
}

bool Operator::IsExpected(NodeId machine) const {
  const NodeId node = cluster_.NodeOf(machine);
  return IsListed(node) && RecordedAddress(node).value_or(FirstEndpointOf(node)) == cluster_.EndpointOf(machine);
}

// --- Configurations

void Operator::NameAllInJoin(NodeId machine) {
  if (options_.bootstrap_if_empty == 0) Of(machine).has_single = false;
  Of(machine).names_all = true;
}

void Operator::Introduce(const NodeSet& copies) {
  for (const NodeId copy : copies) groups_[copy] = copies;
}

bool Operator::StaysOutside(const Member& member) {
  return member.removal == Removal::kRequested || member.removal == Removal::kDone;
}

std::vector<Endpoint> Operator::JoinOf(NodeId machine) const {
  const bool is_in_group = !IsMember(machine) && groups_.contains(machine);
  std::vector<NodeId> peers = is_in_group ? groups_.at(machine) : Members();
  // The configuration that a node has joined with stays as it is, whatever becomes of the first node.
  const bool is_as_joined = is_in_group || (cluster_.EverJoined(machine) && !Of(machine).names_all);
  if (options_.join_first != 0 && is_as_joined && peers.front() != machine) peers.resize(1);
  std::vector<Endpoint> join;
  for (const NodeId peer : peers) {
    if (peer != machine) join.push_back(cluster_.EndpointOf(peer));
  }
  return join;
}

node::NodeOptions Operator::Configure(NodeId machine) {
  const NodeId node = cluster_.NodeOf(machine);
  // An empty directory replaces the old one only at the address that the cluster has for the node.
  const bool awaits_restore = options_.if_empty != 0 && judges().Memberships().empty();
  if (IsMember(machine) && (awaits_restore || !cluster_.storage(machine).IssuedLog().incarnation)) {
    FollowExchanges();
    const auto recorded = RecordedAddress(node);
    const bool is_new = cluster_.DirectoryOf(machine).health == Health::kEmpty;
    const auto has_it = [&](NodeId other) { return cluster_.EndpointOf(other) == recorded; };
    const bool is_free = recorded && std::ranges::none_of(cluster_.ids(), has_it);
    if (is_free && is_new && IsMember(machine)) cluster_.machine(machine).MoveTo(*recorded);
  }
  node::NodeOptions options = options_.ToNodeOptions(node);
  options.raft_advertise = cluster_.EndpointOf(machine);
  options.grpc_advertise = ToString(ApiEndpointOf(machine));
  options.learner = cluster_.LearnsOnly(machine);
  Member& member = Of(machine);
  const bool is_neighbour = cluster_.IsNeighbour(machine) && !IsMember(machine);
  options.single = is_neighbour ? groups_.at(machine).front() == machine : member.has_single;
  if (!options.single && (is_neighbour || !StaysOutside(member))) options.join = JoinOf(machine);
  if (options.single && !is_neighbour && !StaysOutside(member) && options_.bootstrap_if_empty != 0) {
    options.join = JoinOf(machine);
    options.bootstrap_if_empty = !options.join.empty();
    options.single = options.join.empty();
  }
  if (IsMember(machine)) {
    member.join = options.join;
    member.started_at = world_.now();
  }
  return options;
}

// --- Exits

void Operator::OnExit(NodeId machine, ExitReason reason) {
  FollowExchanges();
  if (reason == ExitReason::kJoinFailed) probes_.Hit(Probe::k_join_retried);
  if (reason == ExitReason::kCopy) probes_.Hit(Probe::k_copy_refused);
  if (reason == ExitReason::kDirectoryRefused) probes_.Hit(Probe::k_old_disk_refused);
  world_.After(kRestartPause, [this, machine] { cluster_.Start(machine); });
  if (!IsMember(machine)) {
    if (RejectsDirectory(reason) && world_.draws().Chance(kRetire, io::ActorOf(machine), kRetirePpm)) Retire(machine);
    return;
  }
  if (reason == ExitReason::kRemoved) Of(machine).has_single = false;
  if (reason == ExitReason::kCopy) RetireTwinsOf(machine);
  const bool is_misplaced =
      reason == ExitReason::kJoinFailed && IsListed(cluster_.NodeOf(machine)) && !IsExpected(machine);
  // A fork refuses a directory of its parent that it does not know, and says to empty it.
  const std::vector<Membership> memberships = judges().Memberships();
  const bool has_forked = !memberships.empty() && memberships.front().identity.fork;
  const bool is_refused = reason == ExitReason::kJoinFailed && has_forked && !IsListed(cluster_.NodeOf(machine));
  if (!RejectsDirectory(reason) && !is_misplaced && !is_refused) return;
  // The leader of a pair records another directory before that is committed.
  const auto leader = cluster_.Leader();
  const bool is_replaced = reason == ExitReason::kDirectoryRefused && leader &&
                           !HoldsVote(cluster_.DirectoryOf(machine), cluster_.Find(*leader)->raft().membership());
  if (is_replaced || !MayHoldVote(machine)) Replace(machine);
}

void Operator::OnCorruptLog(NodeId machine) {
  world_.After(kReplacePause, [this, machine] {
    if (cluster_.storage(machine).is_corrupt()) Replace(machine);
  });
}

void Operator::Replace(NodeId machine) {
  world_.Note("the operator empties the directory of " + Name(machine));
  cluster_.Crash(machine);
  cluster_.WipeDisk(machine);
  world_.After(kRestartPause, [this, machine] { cluster_.Start(machine); });
}

void Operator::Retire(NodeId machine) {
  FollowExchanges();
  if (!IsMember(machine) && !MayHoldVote(machine)) cluster_.Delete(machine);
}

// The exit says to stop the other process of the node.
void Operator::RetireTwinsOf(NodeId machine) {
  for (const NodeId other : NodeSet(cluster_.ids())) {
    const bool is_twin = other != machine && cluster_.NodeOf(other) == cluster_.NodeOf(machine);
    if (is_twin && cluster_.histories().InMain(other)) Retire(other);
  }
}

// --- Rounds

void Operator::Look() {
  FollowExchanges();
  for (auto& [node, member] : members_) {
    FinishRejoin(member);
    PerhapsReconfigure(member);
    if (!NeedsHelp(member.machine)) {
      member.help_at.reset();
    } else if (!member.help_at) {
      const auto delay =
          world_.draws().Between(kHelpDelay, io::ActorOf(node), 0, WithinStart(options_, kHelpDelayMax).millis());
      member.help_at = world_.now() + Duration::Millis(static_cast<std::int64_t>(delay));
    } else if (world_.now() >= *member.help_at) {
      member.help_at.reset();
      Help(member.machine);
    }
  }
  world_.After(kLookInterval, [this] { Look(); });
}

// A node's member is the machine that holds its vote; without one, the machine at its recorded address.
void Operator::FollowExchanges() {
  if (cluster_.copy_count() == 0) return;
  const std::vector<Membership> memberships = judges().Memberships();
  if (memberships.empty()) return;
  const auto holds_vote = [&](NodeId machine) {
    return cluster_.histories().InMain(machine) && HoldsVote(cluster_.DirectoryOf(machine), memberships.front());
  };
  for (const NodeId machine : cluster_.ids()) {
    if (IsMember(machine) || holds_vote(Of(machine).machine)) continue;
    if (!holds_vote(machine) && RecordedAddress(cluster_.NodeOf(machine)) != cluster_.EndpointOf(machine)) continue;
    world_.Note("the operator counts on " + Name(machine) + " in place of " + Name(Of(machine).machine));
    Of(machine).machine = machine;
  }
}

// Nodes find each other after moves only if some `join` names a new address.
void Operator::PerhapsReconfigure(Member& member) {
  const NodeId machine = member.machine;
  if (!confirms_moves_ || !cluster_.Running(machine) || cluster_.Ready(machine)) return;
  if (StaysOutside(member) && (cluster_.Leader() || !MayHoldVote(machine))) return;
  if (world_.now() < member.started_at + WithinStart(options_, kStartPatienceMax)) return;
  const auto is_unknown = [&](NodeId peer) {
    const Endpoint& address = cluster_.EndpointOf(peer);
    const bool is_named = std::ranges::find(member.join, address) != member.join.end();
    return peer != machine && !is_named && address != FirstEndpointOf(cluster_.NodeOf(peer));
  };
  if (std::ranges::none_of(Members(), is_unknown)) return;
  world_.Note("the operator gives " + Name(machine) + " the new addresses");
  NameAllInJoin(machine);
  if (StaysOutside(member)) {  // the cluster needs it, so the operator gives the removal up
    member.removal = Removal::kRejoining;
    ++member.rejoin_count;
  }
  cluster_.Kill(machine);
  cluster_.Start(machine);
}

bool Operator::NeedsHelp(NodeId machine) {
  if (!cluster_.Running(machine)) return false;
  const Branch& branch = cluster_.histories().Of(machine);
  if (&branch == &cluster_.histories().main()) {
    if (!confirms_moves_) return false;
    if (cluster_.Find(machine)->status().wait.is_confirmable()) return true;
    if (world_.now() < Of(machine).started_at + WithinStart(options_, kStartPatienceMax) || MayHoldVote(machine))
      return false;
    // A new directory at an unexpected address gets no refusal if it knows no member, or the cluster has no leader.
    const Directory directory = cluster_.DirectoryOf(machine);
    const bool is_misplaced = directory.is_moved && (!cluster_.Leader() || directory.health == Health::kEmpty);
    const ClusterId bound = cluster_.Find(machine)->cluster();
    // A moved import without a vote may be unable to tell its own cluster from another, and then says to empty it.
    const bool is_stray = directory.is_moved && bound == ClusterId() &&
                          cluster_.Find(machine)->status().waiting.contains("empty raft_dir to join");
    return is_misplaced || is_stray || IsUnknownToFork(directory.node, bound, judges().Memberships());
  }
  // A restored member returns by itself, unless its export is a cluster of one and no claim reaches it in time. Without
  // a leader nothing tells it that its export has entries that are lost.
  if (branch.is_import) {
    if (branch.judges.committed_end() > branch.own_begin) return true;
    const bool is_stuck = !cluster_.Leader() || cluster_.Find(machine)->status().wait.is_confirmable();
    return is_stuck && world_.now() >= Of(machine).started_at + WithinStart(options_, kStartPatienceMax);
  }
  // The second cluster of an empty `single` node gives way by itself only while it has nothing to lose, and only if the
  // first one expects the node at that address.
  const std::vector<Membership> own = branch.judges.Memberships();
  const bool is_used =
      (!own.empty() && own.back().nodes.size() > 1) || branch.judges.history().model().state().last_seq != 0;
  return branch.parent != nullptr || !Of(machine).has_single || !IsExpected(machine) || is_used;
}

void Operator::Help(NodeId machine) {
  const bool is_asked = cluster_.histories().InMain(machine) && cluster_.Find(machine)->status().wait.is_confirmable();
  if (is_asked && AreOldProcessesGone(machine)) {
    world_.Note("the operator confirms a move to " + Name(machine));
    probes_.Hit(cluster_.DirectoryOf(machine).is_moved ? Probe::k_move_confirmed : Probe::k_fork_confirmed);
    cluster_.admin().Get(machine, "/v1/ctrl/confirm_move");
  } else if (!MayHoldVote(machine)) {
    if (!IsExpected(machine)) Of(machine).has_single = false;
    Replace(machine);
  }
}

// The statement of ConfirmMove. A copy holds no vote, and a node that a clone claims to have left behind still has one.
bool Operator::AreOldProcessesGone(NodeId machine) const {
  if (cluster_.DirectoryOf(machine).is_moved) {
    return MayHoldVote(machine) && !HasLivePledge(cluster_, machine, judges().Memberships());
  }
  const Situation now = situation();
  if (now.has_clone || now.memberships.empty()) return false;
  const auto& fork = now.memberships.front().identity.fork;
  return fork && cluster_.Find(machine)->cluster() != now.memberships.front().identity.cluster;
}

}  // namespace metasrv::sim
