#include "sim/actors/drill/drill.h"

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <utility>

#include "consensus/core.h"
#include "sim/checkers/truth/histories.h"
#include "sm/mem_store.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kNode("drill.node");
constexpr io::DrawKind kUsesPageButton("drill.by_page");

void CheckAudit(const std::string& target, AuditCheck& audit) {
  constexpr std::array kAudited = {"/v1/ctrl/trigger_backup", "/v1/ctrl/trigger_transfer_leader", "/v1/ctrl/member",
                                   "/v1/ctrl/remove_member",  "/v1/ctrl/force_single_voter",      "/v1/features/set"};
  if (std::ranges::none_of(kAudited, [&target](const char* route) { return target.starts_with(route); })) return;
  audit.ExpectAllowed(target.substr(0, target.find('?')));
}

}  // namespace

Drill::Drill(io::World& world, const RunOptions& options, Cluster& cluster, Checkers& checkers,
             Operator& operator_in_charge, const Tolerance& tolerance, Probes& probes, Await await,
             RunUntilGoal run_until_goal)
    : world_(world),
      options_(options),
      cluster_(cluster),
      checkers_(checkers),
      operator_(operator_in_charge),
      tolerance_(tolerance),
      probes_(probes),
      await_(std::move(await)),
      run_until_goal_(std::move(run_until_goal)) {}

void Drill::RunProcedure(std::vector<NodeId> survivors) {
  survivors_ = std::move(survivors);
  // Poll for readiness, because a probe between members that a fault has disrupted is repeated only in the next round.
  if (!PollUntilOk(DrawFrom(survivors_).value(), "/v1/ready", kPollRound)) return;
  if (!await_([this] { return IsServing(); }, Duration(), "the cluster does not stay ready")) return;
  leader_ = *roster_.Leader();
  DrawProcedure();
  Repair();
}

bool Drill::IsServing() const {
  return roster_.Leader() && std::ranges::all_of(survivors_, std::bind_front(&Cluster::Ready, &cluster_));
}

void Drill::Repair() {
  operator_.SetAbsent(false);
  cluster_.HoldStartsUntil(Instant());
  cluster_.archive().bucket().ClearFaults();
  if (HasAllNodes()) cluster_.network().Heal();
  for (const NodeId id : survivors_) {
    io::SimDisk& disk = cluster_.machine(id).disk();
    disk.ClearFaults();
    disk.SetExtraLatency(Duration());
    disk.SetStalled(false, io::DiskPart::kLog);
    cluster_.Start(id);
  }
}

std::string Drill::IdOf(NodeId machine) const { return std::to_string(cluster_.NodeOf(machine).value()); }

bool Drill::Expect(bool holds, const std::string& complaint) {
  return await_([holds] { return holds; }, Duration(), complaint);
}

std::optional<AdminReply> Drill::Ask(NodeId machine, const std::string& target) {
  const auto reply = std::make_shared<AdminReply>();
  const std::uint32_t restart_count = cluster_.Incarnation(machine);
  cluster_.admin().Get(machine, target, [reply](const AdminReply& answer) { *reply = answer; });
  const bool is_answered =
      await_([&] { return reply->status != 0; }, kStepTimeout, Name(machine) + " does not answer " + target);
  if (!is_answered) return std::nullopt;
  const bool is_same_process = cluster_.Running(machine) && cluster_.Incarnation(machine) == restart_count;
  if (reply->status == 200 && is_same_process) CheckAudit(target, checkers_.AuditOf(machine));
  return *reply;
}

std::optional<std::string> Drill::Get(NodeId machine, const std::string& target, int status) {
  const auto reply = Ask(machine, target);
  if (!reply) return std::nullopt;
  const std::string complaint =
      Name(machine) + ", " + target + ": " + std::to_string(reply->status) + " " + reply->body;
  return Expect(reply->status == status, complaint) ? std::optional(reply->body) : std::nullopt;
}

bool Drill::Poll(NodeId machine, const std::string& target, const std::function<bool(const AdminReply&)>& passes,
                 Duration timeout) {
  for (const Instant end = world_.now() + timeout;;) {
    const auto reply = Ask(machine, target);
    if (!reply || passes(*reply)) return reply.has_value();
    const Instant next = world_.now() + kPollInterval;
    const std::string complaint = Name(machine) + ", " + target + ": " + reply->body;
    if (!await_([&] { return world_.now() >= next && next < end; }, kPollInterval * 2, complaint)) return false;
  }
}

bool Drill::PollUntilOk(NodeId machine, const std::string& target, Duration timeout) {
  return Poll(
      machine, target, [](const AdminReply& reply) { return reply.status == 200; }, timeout);
}

bool Drill::AwaitLeader(Duration timeout, const std::string& complaint) {
  return await_([this] { return roster_.Leader().has_value(); }, timeout, complaint);
}

bool Drill::AwaitReady(const std::vector<NodeId>& machines, const std::string& complaint,
                       const std::function<bool()>& is_wrong) {
  const auto is_ready = [this](NodeId id) {
    return cluster_.Ready(id) && !cluster_.Stopping(id) && truth_.histories().InMain(id);
  };
  bool was_wrong = false;
  const auto is_done = [&] {
    was_wrong |= is_wrong && is_wrong();
    return !was_wrong && std::ranges::all_of(machines, is_ready);
  };
  return await_(is_done, kRecoveryTimeout, complaint);
}

bool Drill::SendControlRequest(NodeId machine, NodeId subject, const std::string& target, const std::string& button) {
  if (world_.draws().Between(kUsesPageButton, 0, 0, 1) == 0) return Get(machine, target).has_value();
  return Get(DrawFrom(survivors_).value(), "/v1/ctrl/member?id=" + IdOf(subject) + "&order=" + button).has_value();
}

void Drill::Transfer() {
  const NodeId target = DrawFrom(Followers()).value();
  if (Get(target, "/v1/ctrl/trigger_transfer_leader", 404) &&
      Get(leader_, "/v1/ctrl/trigger_transfer_leader?to=77", 400) &&
      Get(target, "/v1/ctrl/member?id=77&order=lead", 409)) {
    TransferTo(target);
  }
}

void Drill::TransferTo(NodeId target) {
  world_.Note("the operator asks " + Name(leader_) + " to let " + Name(target) + " lead");
  if (!cluster_.Running(leader_)) return Skip();
  const Term term = cluster_.Find(leader_)->raft().term();
  if (!SendControlRequest(leader_, target, "/v1/ctrl/trigger_transfer_leader?to=" + IdOf(target), "lead")) return;
  const auto is_elected = [&] {
    return truth_.Leader() == target && cluster_.Find(target)->raft().term().value() == term.value() + 1;
  };
  await_(is_elected, kStepTimeout, Name(target) + " does not lead in the next term");
}

// A node detects a wrong address only by losing a message to it. During a leadership transfer, that message is a vote
// request or a vote.
void Drill::TransferBesideWrongAddress() {
  const std::vector<NodeId> followers = Followers();
  const NodeId target = followers.front();
  world_.Note("the other followers reach " + Name(leader_) + " first when they dial " + Name(target));
  if (!Pause(kPollRound)) return;
  cluster_.network().names().AddAddress(cluster_.EndpointOf(target).host, leader_);
  for (const NodeId id : Without(followers, target)) cluster_.network().ResetConnection(id, target);
  TransferTo(target);
}

void Drill::TakeBackup() {
  const auto node = DrawFrom(survivors_);
  world_.Note("the operator asks " + Name(*node) + " for a full backup");
  const io::SimBucket::Objects before = cluster_.archive().bucket().objects();
  if (!Get(*node, "/v1/ctrl/trigger_backup")) return;
  const auto is_done = [&] {
    return cluster_.Running(leader_) && !cluster_.ArchiveStatusOf(leader_).is_full_requested;
  };
  if (!await_(is_done, kRecoveryTimeout, Name(leader_) + " does not finish the backup")) return;
  const auto is_new = [&](const auto& object) {
    return archive::ParseFullName(object.first) && !before.contains(object.first);
  };
  await_([&] { return std::ranges::any_of(cluster_.archive().bucket().objects(), is_new); }, Duration(),
         Name(leader_) + " reports a backup that the bucket lacks");
  const auto is_ahead = [&](const auto& object) {
    return is_new(object) && cluster_.Running(leader_) &&
           archive::ParseFullName(object.first)->at.time > cluster_.Find(leader_)->status().next_log_time;
  };
  await_([&] { return std::ranges::none_of(cluster_.archive().bucket().objects(), is_ahead); }, Duration(),
         Name(leader_) + " dates a backup ahead of the log time");
}

void Drill::TakeSnapshot() {
  const auto node = DrawFrom(survivors_);
  world_.Note("the operator asks " + Name(*node) + " for a snapshot");
  const LogIndex applied = cluster_.ReadableEnd(*node);
  const Storage& disk = cluster_.storage(*node);
  if (!Get(*node, "/v1/ctrl/confirm_move", 409) ||
      !SendControlRequest(*node, *node, "/v1/ctrl/trigger_snapshot", "snapshot"))
    return;
  const auto is_durable = [&] { return EndOf(sm::ReadLastApplied(disk.DurableState())) >= applied; };
  if (!await_(is_durable, kStepTimeout, Name(*node) + " does not make its state durable")) return;
  if (options_.keep_for_peers_bytes != 0 || !cluster_.Running(*node)) return;
  // The log keeps the last archived entry, and a follower learns of that entry only when it next lists the bucket.
  const LogIndex held =
      options_.archive != 0 ? checkers_.archive().LastWrite(cluster_.Find(*node)->cluster()) : applied;
  const auto is_purged = [&] {
    const auto& entries = disk.DurableLog().entries;
    return entries.empty() || entries.front().id.index >= held ||
           entries.front().id.index.value() + options_.keep_logs >= applied.value();
  };
  await_(is_purged, kRecoveryTimeout, Name(*node) + " does not purge its log behind the snapshot");
}

void Drill::FreeDiskSpace() {
  const auto node = DrawFrom(survivors_);
  world_.Note("the disk of " + Name(*node) + " is full, and the operator makes room in two steps");
  const std::array<std::pair<std::uint64_t, SpaceLevel>, 3> steps = {
      {{0, SpaceLevel::kCritical},
       {node::NodeOptions().disk_free_low - 1, SpaceLevel::kLow},
       {UINT64_MAX, SpaceLevel::kEnough}}};
  const auto transfers = [&] { return cluster_.CountOf(*node, TraceKind::kHandOver); };
  const std::uint64_t transfers_min = truth_.Leader() == node ? transfers() + 1 : 0;
  for (const auto& step : steps) {
    cluster_.machine(*node).disk().SetFreeBytes(step.first);
    const auto knows = [&] { return HasSpaceLevel(*node, step.second); };
    if (!await_(knows, kStepTimeout, Name(*node) + " does not act on the room that its disk has")) return;
    const auto has_tried = [&] { return transfers() >= transfers_min; };
    if (!await_(has_tried, Duration(), Name(*node) + " steps down without a leadership transfer")) return;
    if (step.second == SpaceLevel::kLow && !AwaitFinding(*node, "low_space", *node)) return;
  }
}

void Drill::SetFeature() {
  world_.Note("the operator sets features at " + Name(leader_));
  const auto& enabled = truth_.histories().main().replicas.history().model().state().features;
  const std::string dummy = "/v1/features/set?feature=dummy&enable=";
  if (const auto follower = DrawFrom(Followers()); follower && !Get(*follower, dummy + "true", 404)) return;
  for (const bool enables : {true, false}) {
    const auto is_set = [&] { return enabled.contains("dummy") == enables; };
    if (!Get(leader_, dummy + (enables ? "true" : "false")) || !await_(is_set, Duration(), "the feature is as before"))
      return;
  }
  // Enabling an operation that earlier versions lack needs the consent of every member, so it fails while one is down.
  const std::string later = std::string("/v1/features/set?enable=true&feature=") +
                            (options_.weight_cascade != 0 ? "cascade_key" : "delete_first");
  const auto is_down = [this](NodeId id) { return !cluster_.StepOf(roster_.MemberOf(id)); };
  if (cluster_.copy_count() == 0 && std::ranges::any_of(MembershipAt(leader_).nodes, is_down)) Get(leader_, later, 409);
  if (HasAllNodes()) Get(leader_, later);
}

void Drill::RepairBucket() {
  world_.Note("the bucket is down until the operator sees the findings");
  io::SimBucket& bucket = cluster_.archive().bucket();
  bucket.SetFaults({.fail_ppm = 1'000'000});
  static_cast<void>(BeginWrite(leader_));
  const auto shows = [&](const char* text) {
    return Poll(
        leader_, "/v1/cluster/overview", [text](const AdminReply& reply) { return reply.body.contains(text); },
        kRecoveryTimeout);
  };
  if (!shows("Repair the archive at") || !shows("the archive lacks writes")) return;
  bucket.ClearFaults();
  const auto is_sound = [](const AdminReply& reply) {
    return reply.body.contains(R"("lag_seconds":0.0,"error":null)") && !reply.body.contains("lacks writes");
  };
  Poll(leader_, "/v1/cluster/status", is_sound, kRecoveryTimeout);
}

void Drill::LoseOldestBackup() {
  // The leader lists the whole archive at least once in this time.
  if (!Pause(kStepTimeout)) return;
  TakeBackup();
  ArchiveCheck& check = checkers_.archive();
  check.ExpectCorruption();
  world_.Note("in the bucket, " + check.corrupter().DeleteOldestBackup(false));
  const auto shows_loss = [](const AdminReply& reply) { return reply.body.contains("have vanished"); };
  Poll(leader_, "/v1/cluster/overview", shows_loss, kRecoveryTimeout);
}

bool Drill::HasAllNodes() const { return survivors_ == cluster_.nodes() && cluster_.copy_count() == 0; }

const Membership& Drill::MembershipAt(NodeId node) const { return cluster_.Find(node)->raft().membership(); }

std::vector<NodeId> Drill::VotersExcept(NodeId leader, NodeId other) const {
  std::vector<NodeId> voters = survivors_;
  std::erase_if(voters, [&](NodeId id) { return id == other || !MembershipAt(leader).IsVoter(cluster_.NodeOf(id)); });
  return voters;
}

bool Drill::HasSpaceLevel(NodeId machine, SpaceLevel level) const {
  return cluster_.Running(machine) && cluster_.Find(machine)->raft().core().space() == level;
}

std::optional<NodeId> Drill::DrawFrom(const std::vector<NodeId>& nodes) {
  if (nodes.empty()) return std::nullopt;
  return nodes[world_.draws().Between(kNode, 0, 0, nodes.size() - 1)];
}

}  // namespace metasrv::sim
