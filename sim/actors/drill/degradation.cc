// Procedures in which a member of a healed cluster degrades. The cluster must cope without the operator, and its
// findings must name that member.
#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>

#include "sim/actors/drill/drill.h"
#include "sim/checkers/reports/findings_check.h"
#include "sim/checkers/truth/histories.h"
#include "sim/model/cascades.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kVariant("drill.sickness.variant");

nlohmann::json FindingsIn(const AdminReply& reply) { return nlohmann::json::parse(reply.body).at("findings"); }

// Returns one write of each kind, paired with whether it needs free disk space.
std::vector<std::pair<pb::Command, bool>> WritesOfEachKind() {
  std::vector<std::pair<pb::Command, bool>> writes;
  const auto command = [&](bool needs_space) { return &writes.emplace_back(pb::Command(), needs_space).first; };
  command(true)->mutable_transaction()->add_if_then()->mutable_put()->set_key("room");
  command(true)->mutable_transaction()->add_else_then()->mutable_fetch_increase_u64()->set_key("room");
  command(true)->mutable_kv_transaction()->add_branches()->add_operations()->mutable_put_sequential();
  command(true)->mutable_upsert_kv()->mutable_value()->set_update("room");
  command(false)->mutable_upsert_kv()->mutable_value()->mutable_delete_();
  command(false)->mutable_transaction()->add_if_then()->mutable_delete_()->set_key("room");
  command(false)->mutable_transaction()->add_if_then()->mutable_delete_by_prefix()->set_prefix("room");
  return writes;
}

}  // namespace

Drill::RequestOutcome Drill::BeginWrite(NodeId machine, pb::Command command) {
  if (command.cmd_case() == pb::Command::CMD_NOT_SET) command.mutable_transaction();
  const auto is_ok = std::make_shared<std::optional<bool>>();
  client_.Write(machine, command, [is_ok](bool is_acknowledged) { *is_ok = is_acknowledged; });
  return is_ok;
}

bool Drill::Write(NodeId machine, pb::Command command) {
  const RequestOutcome is_ok = BeginWrite(machine, std::move(command));
  return await_([&] { return is_ok->has_value(); }, kStepTimeout * 2, Name(machine) + " does not answer a write") &&
         **is_ok;
}

// A node refuses the empty prefix, because it covers the links. Those go with their targets.
bool Drill::DeleteAllRecords(NodeId machine) {
  std::set<std::string> prefixes;
  for (const auto& [key, versions] : truth_.histories().main().replicas.history().versions()) {
    if (!key.starts_with(kLinks)) prefixes.insert(key.substr(0, 1));
  }
  pb::Command deletion;
  for (const std::string& prefix : prefixes) {
    deletion.mutable_transaction()->add_if_then()->mutable_delete_by_prefix()->set_prefix(prefix);
  }
  return Write(machine, deletion);
}

bool Drill::Pause(Duration span) {
  const Instant end = world_.now() + span;
  world_.At(end, [] {});
  return await_([&] { return world_.now() >= end; }, span * 2, "time stands still");
}

bool Drill::AwaitFinding(NodeId machine, const char* code, NodeId subject, Duration timeout) {
  const auto is_it = [&](const nlohmann::json& finding) {
    return finding.at("code") == code && finding.at("node") == cluster_.NodeOf(subject).value();
  };
  const auto has_it = [&](const AdminReply& reply) { return std::ranges::any_of(FindingsIn(reply), is_it); };
  return Poll(machine, "/v1/cluster/overview", has_it, timeout);
}

void Drill::SlowLeaderDisk() {
  world_.Note("the disk of " + Name(leader_) + " becomes slow");
  io::SimDisk& disk = cluster_.machine(leader_).disk();
  disk.SetExtraLatency(disk.faults().sync_max * 4 + Duration::Millis(40));
  const NodeId client = Followers().front();
  const Instant end = world_.now() + kStepTimeout * 2;
  while (!HasNewLeader() && world_.now() < end && Pause(Duration::Millis(50))) Write(client);
  await_([this] { return HasNewLeader(); }, Duration(), Name(leader_) + " leads on with a slow disk");
}

// The leader must transfer leadership long before it would step down, and exit after a minute by its own clock.
void Drill::HangLeaderDisk() {
  world_.Note("the disk of " + Name(leader_) + " hangs");
  io::SimDisk& disk = cluster_.machine(leader_).disk();
  disk.SetStalled(true, io::DiskPart::kLog);
  static_cast<void>(BeginWrite(leader_));
  if (!await_([this] { return HasNewLeader(); }, kStepTimeout, Name(leader_) + " leads on with a disk that hangs"))
    return;
  if (!world_.draws().Chance(kVariant, 0, 250'000)) return;
  const auto has_exited = [&, restart_count = cluster_.Incarnation(leader_)] {
    return !cluster_.Running(leader_) || cluster_.Stopping(leader_) || cluster_.Incarnation(leader_) != restart_count;
  };
  if (Pause(Duration::Seconds(45)) && await_(std::not_fn(has_exited), Duration(), Name(leader_) + " exits early"))
    await_(has_exited, kRecoveryTimeout, Name(leader_) + " runs on with a disk that hangs");
}

// The disks of the leader and of so many followers hang that the others cannot elect a leader. Reads must go on, also
// beyond the time after which a node with a hanging disk exits.
void Drill::HangDisksWithoutSuccessor() {
  NodeSet hanging = Followers();
  hanging.resize(world_.draws().Between(kVariant, 0, hanging.size() / 2, hanging.size()));
  hanging = With(hanging, leader_);
  world_.Note("the disks of " + std::to_string(hanging.size()) + " voters hang, also the leader's");
  const Term term = cluster_.Find(leader_)->raft().term();
  if (!Write(leader_) || !Pause(kPollRound) || roster_.Leader() != leader_) return Skip();
  for (const NodeId id : hanging) cluster_.machine(id).disk().SetStalled(true, io::DiskPart::kLog);
  static_cast<void>(BeginWrite(leader_));
  const Duration span = Duration::Seconds(world_.draws().Chance(kVariant, 0, 150'000) ? 70 : 14);
  if (!Pause(span)) return;
  const bool leads_on = cluster_.Running(leader_) && cluster_.Find(leader_)->raft().leads();
  if (!leads_on && cluster_.Running(leader_) && cluster_.Find(leader_)->raft().term() != term) return Skip();
  const RequestOutcome read = BeginRead(leader_);
  await_([&] { return *read == true; }, kStepTimeout, Name(leader_) + " gives up its reads without a successor");
}

// Corrupts a follower's record and then deletes it, which changes that node's state hash. Without scrubs, only the
// comparison of the hashes can reveal the divergence.
void Drill::DivergeFollowerState() {
  const NodeId node = Followers().front();
  if (!tolerance_.Tolerates(Hazard::kCorruptState, {node}) ||
      !cluster_.CorruptRecord(node, world_.draws().Between(kVariant, 0, 0, 999)))
    return Skip();
  world_.Note("a client deletes all records");
  if (!DeleteAllRecords(leader_)) return;
  for (std::uint64_t count = 0; count < options_.checkpoint_interval; ++count) {
    if (!Write(leader_)) return;
  }
  const Replicas& replicas = truth_.histories().main().replicas;
  await_([&] { return !replicas.IsCorrupt(node); }, kRecoveryTimeout, Name(node) + " keeps its wrong state");
}

// A follower with a corrupt state fetches a snapshot over a slow link, which takes seconds. Meanwhile as many other
// followers are down as the quorum allows, and writes must not wait for the snapshot.
void Drill::FetchOverNarrowLink() {
  constexpr std::uint64_t kBytesPerSecond = 16'000;
  const NodeSet followers = Followers();
  const NodeId node = followers.front();
  // The keys are short, because a seed may limit a command to a few hundred bytes.
  for (int count = 0; count < 80; ++count) {
    if (!Write(leader_, PutWithTtl(std::to_string(count) + std::string(100, 'k'), Duration::Seconds(3600))))
      return Skip();
  }
  if (!Pause(kPollInterval) || !tolerance_.Tolerates(Hazard::kCorruptState, {node}) || !cluster_.CorruptRecord(node, 0))
    return Skip();
  const Term term = cluster_.Find(leader_)->raft().term();
  world_.Note("the link from " + Name(leader_) + " to " + Name(node) + " is narrow");
  cluster_.network().NarrowOneWay(leader_, node, kBytesPerSecond);
  const auto fetches = [&] { return cluster_.Find(node)->raft().quarantined(); };
  const auto is_sent = [&] { return cluster_.Find(leader_)->status().sending_to == cluster_.NodeOf(node); };
  if (!await_(is_sent, kRecoveryTimeout, Name(node) + " gets no snapshot")) return;
  // A quorum can depend on this link only if the link carries the smallest window within a heartbeat interval.
  if (options_.window_bytes_min * 1000 <= kBytesPerSecond * options_.heartbeat_ms) {
    for (std::size_t i = 1; i <= followers.size() / 2; ++i) cluster_.Kill(followers[i]);
    const bool is_written = Write(leader_);
    const auto has_not_waited = [&] { return is_written && fetches(); };
    if (!await_(has_not_waited, Duration(), "a write has waited for the snapshot of " + Name(node))) return;
  }
  if (!await_(std::not_fn(fetches), kRecoveryTimeout, Name(node) + " keeps its wrong state")) return;
  // The link also carries the members' reports, which can delay a heartbeat beyond a short election timeout. The next
  // leadership then resends the chunks that were in flight.
  const node::NodeStatus status = cluster_.Find(leader_)->status();
  Expect(status.transfers.resent_bytes == 0 || status.raft.hard_state.term != term,
         Name(leader_) + " has retransmitted over a link that loses nothing");
}

void Drill::AlmostFillLeaderDisk() {
  world_.Note("the disk of " + Name(leader_) + " is almost full");
  io::SimDisk& disk = cluster_.machine(leader_).disk();
  disk.SetFreeBytes(node::NodeOptions().disk_free_low - 1);
  if (!await_([this] { return HasNewLeader(); }, kStepTimeout * 2, Name(leader_) + " leads on, and refuses writes"))
    return;
  if (!AwaitFinding(*roster_.Leader(), "low_space", leader_)) return;
  disk.SetFreeBytes(UINT64_MAX);
  AwaitHealth(leader_);
}

// A follower with a full disk must refuse reads at once, so that its clients go elsewhere. The final pause gives its
// open watches time to end.
void Drill::FillFollowerDisk() {
  const NodeId node = Followers().front();
  world_.Note("the disk of the follower " + Name(node) + " is full");
  io::SimDisk& disk = cluster_.machine(node).disk();
  disk.SetFreeBytes(node::NodeOptions().disk_free_critical - 1);
  const auto knows = [&] { return HasSpaceLevel(node, SpaceLevel::kCritical); };
  if (!await_(knows, kStepTimeout, Name(node) + " misses its full disk")) return;
  ExpectEndOfWatch(node, [&] {
    if (!Write(leader_)) return false;
    const RequestOutcome read = BeginRead(node);
    // At half of `leader_wait` a node redirects every read that it holds, so the limit must be below that.
    const Duration at_once = options_.ToNodeOptions(node).leader_wait / 4 + Duration::Millis(20);
    return await_([&] { return *read == false; }, at_once, Name(node) + " holds a read that it cannot serve") &&
           Pause(kStepTimeout * 4);
  });
}

bool Drill::ExpectEndOfWatch(NodeId machine, const std::function<bool()>& cut_off) {
  meta::WatchRequest watch;
  watch.set_key("never written");
  ApiClients client(world_, cluster_.streams(), options_);
  const auto has_ended = std::make_shared<bool>(false);
  client.Ask(machine, {.method = "Watch", .messages = {watch.SerializeAsString()}},
             [has_ended](const auto& /*end*/, const auto& /*messages*/) { *has_ended = true; });
  if (!Pause(kPollInterval) || !Expect(!*has_ended, Name(machine) + " refuses a watch") || !cut_off()) return false;
  return await_([&] { return *has_ended; }, kRecoveryTimeout, Name(machine) + " keeps a watch that gets no changes");
}

// No node has more space than the leader, so the leader stays. It must accept only writes that free space.
void Drill::AlmostFillAllDisks() {
  world_.Note("all disks are almost full");
  for (const NodeId id : survivors_) cluster_.machine(id).disk().SetFreeBytes(node::NodeOptions().disk_free_low - 1);
  const auto knows = [this](NodeId id) { return HasSpaceLevel(id, SpaceLevel::kLow); };
  if (!await_([&] { return std::ranges::all_of(survivors_, knows); }, kStepTimeout, "a node misses its low space") ||
      !Pause(kPollRound)) {
    return;
  }
  for (const auto& [command, needs_space] : WritesOfEachKind()) {
    const bool is_taken = Write(roster_.Leader().value_or(leader_), command);
    const std::string complaint = (is_taken ? "the leader takes " : "the leader refuses ") + command.ShortDebugString();
    if (!Expect(is_taken != needs_space, complaint)) return;
  }
}

// An election needs two fsyncs in a row, which together outlast the longest election timeout.
void Drill::FailOverOnSlowDisks() {
  world_.Note("all disks become slow, and " + Name(leader_) + " dies");
  const Duration timeout = Millis(options_.election_max_ms);
  for (const NodeId id : survivors_) cluster_.machine(id).disk().SetExtraLatency(timeout * 2 / 3);
  cluster_.Kill(leader_);
  AwaitLeader(timeout * 100, "no node leads on slow disks");
}

void Drill::FailOverWithoutDns() {
  // A member that has just started, or has lost its connections, needs a poll to know every address.
  if (!Pause(kPollRound) || roster_.Leader() != leader_) return Skip();
  world_.Note("DNS is down, and " + Name(leader_) + " dies");
  io::SimNames& names = cluster_.network().names();
  const std::vector<NodeId> others = Followers();
  const bool returns_nxdomain = world_.draws().Chance(kVariant, 0, 500'000);
  for (const NodeId id : others) {
    if (returns_nxdomain) {
      names.ReturnNxdomain(id);
    } else {
      names.SetResolver(id, kStepTimeout, true);
    }
  }
  cluster_.network().ResetConnection(others.front(), others.back());
  cluster_.Kill(leader_);
  AwaitLeader(kStepTimeout, "no node leads while DNS is down");
}

void Drill::CutLink() {
  const std::vector<NodeId> followers = Followers();
  world_.Note("the link between " + Name(followers.front()) + " and " + Name(followers.back()) + " fails");
  cluster_.network().CutBothWays(followers.front(), followers.back());
  if (!AwaitFinding(leader_, "link_down", followers.front(), kRecoveryTimeout)) return;
  cluster_.network().CutBothWays(followers.front(), followers.back(), false);
  AwaitHealth(leader_);
}

// A voter that is cut off from the leader, or whose connection is reset, must not win the others' votes.
void Drill::CutFromLeader() {
  const NodeId follower = DrawFrom(Followers()).value();
  const Term term = cluster_.Find(leader_)->raft().term();
  const bool resets = Followers().size() == 1 || world_.draws().Chance(kVariant, 0, 400'000);
  // Wait first, because a link treats a connection that closes in its first second as a failed attempt, and backs off.
  if (resets && options_.peer_streams != 0 && !Pause(kPollRound / 2)) return;
  world_.Note(Name(follower) + (resets ? " loses its connection to " : " is cut off from ") + Name(leader_));
  if (resets) {
    probes_.Hit(Probe::k_reset_by_leader);
    cluster_.network().ResetConnection(follower, leader_);
  } else {
    cluster_.network().CutBothWays(follower, leader_);
  }
  const auto is_in_term = [&](NodeId id) { return cluster_.Running(id) && cluster_.Find(id)->raft().term() == term; };
  if (Pause(Millis(options_.election_max_ms) * 3))
    await_([&] { return std::ranges::all_of(survivors_, is_in_term); }, Duration(), Name(follower) + " begins a term");
}

// The node restarts first, because a failed file system call may have left its repair record out of date.
void Drill::CorruptDirectory() {
  const NodeId node = DrawFrom(survivors_).value();
  if (!cluster_.storage(node).directory().record().repaired_at.empty() || !Restart(node) ||
      !Pause(Duration::Seconds(1)))
    return Skip();
  if (!tolerance_.Tolerates(Hazard::kCorruptLog, {node})) return Skip();
  world_.Note("a file of " + Name(node) + " is corrupt");
  cluster_.storage(node).CorruptLog();
  cluster_.Kill(node);
  cluster_.machine(node).disk().ClearFaults();  // CorruptLog has also made the next read fail
  cluster_.Start(node);
  // The finding proves that the node repaired itself. A directory that the operator had emptied would record no repair.
  if (AwaitReady({node}, Name(node) + " does not repair its directory")) AwaitFinding(node, "repaired", node);
}

void Drill::AwaitHealth(NodeId machine) {
  const auto is_present = [](const nlohmann::json& finding) {
    return DescribesPresent(finding.at("code").get<std::string>(), finding.at("severity").get<std::string>());
  };
  const auto is_healthy = [&](const AdminReply& reply) { return std::ranges::none_of(FindingsIn(reply), is_present); };
  Poll(machine, "/v1/cluster/overview", is_healthy, kRecoveryTimeout);
}

}  // namespace metasrv::sim
