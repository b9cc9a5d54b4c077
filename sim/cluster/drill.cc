#include "sim/cluster/drill.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "consensus/core.h"
#include "sim/checkers/histories.h"
#include "sm/mem_store.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kOrder("drill.order");
constexpr io::DrawKind kNode("drill.node");
constexpr io::DrawKind kByPage("drill.by_page");
constexpr Duration kPatience = Duration::Seconds(5);
// `join` may name removed nodes first, and each is asked three times.
constexpr Duration kSearchMax = Duration::Seconds(30);
constexpr Duration kArchiveTimeout = Duration::Seconds(30);

}  // namespace

Drill::Drill(io::World& world, const RunOptions& options, Cluster& cluster, Operator& operator_in_charge,
             Probes& probes, Await await)
    : world_(world),
      options_(options),
      cluster_(cluster),
      operator_(operator_in_charge),
      probes_(probes),
      await_(std::move(await)) {}

void Drill::GiveOrder(std::vector<NodeId> survivors, Duration join_patience) {
  survivors_ = std::move(survivors);
  if (!std::ranges::all_of(survivors_, [this](NodeId id) { return cluster_.Ready(id); })) return;
  const NodeId leader = *cluster_.Leader();
  if (const auto probed = DrawFrom(survivors_); probed && !Get(*probed, "/v1/ready")) return;
  switch (world_.draws().Between(kOrder, 0, 0, 7)) {
    case 0: return Transfer(leader);
    case 1: return StopLeader(leader);
    case 2: return TakeSnapshot();
    case 3: return MakeRoom();
    case 4: return MoveAll(join_patience);
    case 5: return Wipe(join_patience);
    default:
      // A deaf or mute node may ask to join at any time, and so undo a removal.
      if (options_.healing_mode() == Healing::kAll) RemoveAndJoin(leader, join_patience);
      if (options_.healing_mode() == Healing::kCoreDead) RemoveDead(leader);
  }
}

std::string Drill::IdOf(NodeId machine) const { return std::to_string(cluster_.NodeOf(machine).value()); }

bool Drill::Get(NodeId machine, const std::string& target) {
  const auto reply = std::make_shared<AdminReply>();
  cluster_.admin().Get(machine, target, [reply](const AdminReply& answer) { *reply = answer; });
  return await_([&] { return reply->status != 0; }, kPatience, Name(machine) + " does not answer " + target) &&
         await_([&] { return reply->status == 200; }, Duration(), Name(machine) + ", " + target + ": " + reply->body);
}

bool Drill::Control(NodeId machine, NodeId subject, const std::string& target, const std::string& button) {
  if (world_.draws().Between(kByPage, 0, 0, 1) == 0) return Get(machine, target);
  return Get(DrawFrom(survivors_).value(), "/v1/ctrl/member?id=" + IdOf(subject) + "&order=" + button);
}

void Drill::Transfer(NodeId leader) {
  const auto target = DrawFrom(VotersBeside(leader, leader));
  if (!target) return;
  world_.Note("the operator asks " + Name(leader) + " to let " + Name(*target) + " lead");
  probes_.Hit(Probe::k_drill_transfer);
  if (!Control(leader, *target, "/v1/ctrl/trigger_transfer_leader?to=" + IdOf(*target), "lead")) return;
  await_([&] { return cluster_.Leader() == target; }, kPatience, Name(*target) + " does not become the leader");
}

void Drill::StopLeader(NodeId leader) {
  // The leader may take a deaf node, whose requests it hears, for a good successor.
  if (options_.healing_mode() != Healing::kAll || VotersBeside(leader, leader).empty()) return;
  world_.Note("the operator restarts " + Name(leader));
  probes_.Hit(Probe::k_drill_stop);
  const auto had_successor = std::make_shared<bool>(false);
  cluster_.StopGracefully(leader, [&cluster = cluster_, leader, had_successor] {
    *had_successor = cluster.Leader().has_value();
    cluster.Start(leader);
  });
  await_([&] { return *had_successor; }, kPatience, Name(leader) + " does not hand over before it stops");
}

void Drill::TakeSnapshot() {
  const auto node = DrawFrom(survivors_);
  if (!node) return;
  world_.Note("the operator asks " + Name(*node) + " for a snapshot");
  probes_.Hit(Probe::k_drill_snapshot);
  const LogIndex applied = cluster_.ReadableEnd(*node);
  const Storage& disk = cluster_.storage(*node);
  if (!Control(*node, *node, "/v1/ctrl/trigger_snapshot", "snapshot")) return;
  const auto is_durable = [&] { return EndOf(sm::ReadLastApplied(disk.DurableState())) >= applied; };
  if (!await_(is_durable, kPatience, Name(*node) + " does not make its state durable")) return;
  if (options_.keep_for_peers_bytes != 0) return;
  // The last archived entry stays, and a follower learns of it only from its next listing.
  const LogIndex held =
      options_.archive != 0 ? cluster_.archive().check().LastWrite(cluster_.Find(*node)->cluster()) : applied;
  const auto is_purged = [&] {
    const auto& entries = disk.DurableLog().entries;
    return entries.empty() || entries.front().id.index >= held ||
           entries.front().id.index.value() + options_.keep_logs >= applied.value();
  };
  await_(is_purged, options_.archive != 0 ? kArchiveTimeout : kPatience,
         Name(*node) + " does not purge its log behind the snapshot");
}

void Drill::MakeRoom() {
  const auto node = DrawFrom(survivors_);
  if (!node || options_.healing_mode() != Healing::kAll) return;
  world_.Note("the disk of " + Name(*node) + " is full, and the operator makes room in two steps");
  probes_.Hit(Probe::k_drill_room);
  const std::array<std::pair<std::uint64_t, SpaceLevel>, 3> steps = {
      {{0, SpaceLevel::kCritical},
       {node::NodeOptions().disk_free_low - 1, SpaceLevel::kLow},
       {UINT64_MAX, SpaceLevel::kEnough}}};
  for (const auto& step : steps) {
    cluster_.machine(*node).disk().SetFreeBytes(step.first);
    const auto knows = [&] {
      return cluster_.Running(*node) && cluster_.Find(*node)->raft().core().space() == step.second;
    };
    if (!await_(knows, kPatience, Name(*node) + " does not act on the room that its disk has")) return;
  }
}

void Drill::RemoveDead(NodeId leader) {
  // The removal of a dead learner may have to wait until its join has timed out.
  NodeSet dead = MembershipAt(leader).Voters();
  std::erase_if(dead, [this](NodeId id) { return cluster_.Running(id) || cluster_.WasCopied(id); });
  const auto node = DrawFrom(dead);
  if (node && Remove(leader, *node)) probes_.Hit(Probe::k_drill_remove_dead);
}

void Drill::RemoveAndJoin(NodeId leader, Duration join_patience) {
  std::vector<NodeId> others = survivors_;
  // A copy may join under the name of a removed node.
  std::erase_if(others, [&](NodeId id) { return id == leader || cluster_.WasCopied(cluster_.NodeOf(id)); });
  const auto node = DrawFrom(others);
  if (!node) return;
  // Nodes whose removal ended without an answer may be down, and voters all the same.
  if (2 * VotersBeside(leader, *node).size() <= Without(MembershipAt(leader).Voters(), *node).size()) return;
  if (!Remove(leader, *node) || !AwaitFarewell(leader, *node)) return;
  world_.Note("the operator lets " + Name(*node) + " join again");
  probes_.Hit(Probe::k_drill_rejoin);
  operator_.Rejoin(*node);
  await_([&] { return cluster_.Ready(*node); }, kSearchMax + join_patience, Name(*node) + " does not join again");
}

// The moved directories must find each other, and continue without a confirmation.
void Drill::MoveAll(Duration join_patience) {
  if (!IsWhole()) return;
  world_.Note("the operator moves all nodes");
  probes_.Hit(Probe::k_drill_move_all);
  operator_.SetConfirmsMoves(false);
  for (const NodeId id : survivors_) {
    cluster_.Kill(id);
    cluster_.Move(id);
  }
  for (const NodeId id : survivors_) cluster_.Start(id);
  const auto serve = [this] { return std::ranges::all_of(survivors_, [&](NodeId id) { return cluster_.Ready(id); }); };
  await_(serve, kPatience + join_patience, "the moved nodes do not continue by themselves");
  operator_.SetConfirmsMoves(true);
}

// The first node comes back with `single`.
void Drill::Wipe(Duration join_patience) {
  const NodeId node = cluster_.nodes().front();
  if (!IsWhole() || !operator_.Tolerates(Hazard::kLoss, {node})) return;
  world_.Note(Name(node) + " restarts with an empty directory");
  probes_.Hit(Probe::k_drill_wipe);
  cluster_.Kill(node);
  cluster_.WipeDisk(node);
  cluster_.Start(node);
  const auto is_back = [&] { return cluster_.Ready(node) && cluster_.histories().InMain(node); };
  await_(is_back, kSearchMax + join_patience, Name(node) + " does not join its cluster");
}

bool Drill::IsWhole() const { return survivors_ == cluster_.nodes() && cluster_.copy_count() == 0; }

bool Drill::Remove(NodeId leader, NodeId node) {
  const NodeId via = DrawFrom(VotersBeside(leader, node)).value_or(leader);
  world_.Note("the operator asks " + Name(via) + " to remove " + Name(node));
  operator_.Leave(node, via);
  const auto is_gone = [&] {
    return operator_.Left(node) && cluster_.Running(leader) && !MembershipAt(leader).Contains(node) &&
           !sm::ReadNodes(*cluster_.Find(leader)->LocalState()).contains(node);
  };
  return await_(is_gone, kPatience, Name(node) + " is not removed");
}

bool Drill::AwaitFarewell(NodeId leader, NodeId node) {
  const auto is_over = [&] {
    if (!cluster_.Running(leader) || !cluster_.Running(node)) return false;
    // A removed node gets no snapshot in place of the entries that the leader has purged.
    if (cluster_.Find(node)->raft().log().end() < cluster_.Find(leader)->raft().log().begin()) return true;
    return !MembershipAt(node).Contains(node) && cluster_.Find(node)->status().watches.open == 0;
  };
  return await_(is_over, kPatience, Name(node) + " does not learn of its removal and end its watches");
}

const Membership& Drill::MembershipAt(NodeId node) const { return cluster_.Find(node)->raft().membership(); }

std::vector<NodeId> Drill::VotersBeside(NodeId leader, NodeId other) const {
  std::vector<NodeId> voters = survivors_;
  std::erase_if(voters, [&](NodeId id) { return id == other || !MembershipAt(leader).IsVoter(cluster_.NodeOf(id)); });
  return voters;
}

std::optional<NodeId> Drill::DrawFrom(const std::vector<NodeId>& nodes) {
  if (nodes.empty()) return std::nullopt;
  return nodes[world_.draws().Between(kNode, 0, 0, nodes.size() - 1)];
}

}  // namespace metasrv::sim
