// Checks what the nodes do automatically (waiting with a stop, removing a member, transferring leadership) by one
// outcome: a cluster that accepts writes despite impaired members must keep accepting them.
#include <algorithm>
#include <array>
#include <memory>

#include "sim/actors/drill/drill.h"
#include "sim/checkers/truth/histories.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kTrigger("drill.automation.trigger");
constexpr io::DrawKind kIsSizeStale("drill.automation.stale_size");
constexpr io::DrawKind kImpairment("drill.automation.impairment");

enum class Trigger : std::uint8_t { kStop, kShrink, kSlowLeader, kLowLeader };
enum class Impairment : std::uint8_t { kNone, kDown, kFull, kBehind, kLow };

void Impair(Cluster& cluster, NodeId id, Impairment impairment) {
  io::SimDisk& disk = cluster.machine(id).disk();
  switch (impairment) {
    case Impairment::kNone: return;
    case Impairment::kDown: return cluster.Kill(id);
    case Impairment::kFull: return disk.SetFreeBytes(node::NodeOptions().disk_free_critical - 1);
    case Impairment::kBehind: return disk.SetStalled(true, io::DiskPart::kLog);
    case Impairment::kLow: return disk.SetFreeBytes(node::NodeOptions().disk_free_low - 1);
  }
}

}  // namespace

// Impairs a minority, and causes a stop, a removal by size or a leadership transfer.
void Drill::CheckAutomation() {
  const NodeSet voters = Voters();
  cluster_.Orchestrate();
  if (!RollingRestart([](NodeId) {}) || !AwaitLeader(kStepTimeout, "no node leads")) return;

  if (!KeepsRunningMember(voters.back())) return;

  const auto trigger = static_cast<Trigger>(world_.draws().Between(kTrigger, 0, 0, 3));
  const NodeId leader = *roster_.Leader();
  const NodeId subject =
      std::array{*DrawFrom(voters), survivors_.back(), leader, leader}.at(std::to_underlying(trigger));
  cluster_.HoldStartsUntil(Instant::Never());
  NodeSet others = Without(voters, subject);
  for (std::size_t count = 0; count < (voters.size() - 1) / 2; ++count) {
    const NodeId id = *DrawFrom(others);
    std::erase(others, id);
    // Impairment::kLow is excluded for kLowLeader, because a majority that is short of space must refuse writes.
    const std::uint64_t kind = world_.draws().Between(kImpairment, 0, 0, trigger == Trigger::kLowLeader ? 3 : 4);
    world_.Note(Name(id) + " is " + std::array{"well", "down", "full", "behind", "short of space"}.at(kind));
    Impair(cluster_, id, static_cast<Impairment>(kind));
  }
  if (!ExpectWrites(kStepTimeout + kPollInterval, "beside an impaired minority")) return;

  const std::string event =
      Name(subject) + std::array{" is stopped", " is beyond the size", " is slow", " is short of space"}.at(
                          std::to_underlying(trigger));
  world_.Note(event);
  const bool shrinks = trigger == Trigger::kShrink && Contains(voters, subject);
  if (shrinks) operator_.ShrinkBy(subject);
  const auto start_again = [&cluster = cluster_, subject, shrinks] {
    if (!shrinks) cluster.Start(subject);
  };
  const bool stops = trigger == Trigger::kStop || trigger == Trigger::kShrink;
  if (stops) cluster_.StopGracefully(subject, start_again);
  if (trigger == Trigger::kSlowLeader) cluster_.machine(subject).disk().SetExtraLatency(Duration::Millis(60));
  if (trigger == Trigger::kLowLeader) Impair(cluster_, subject, Impairment::kLow);
  ExpectWrites(kStepTimeout * 2, "after " + event);

  if (stops) std::erase(survivors_, subject);
  Repair();
  const auto has_ended = [&] {
    return !cluster_.Stopping(subject) &&
           !(shrinks && truth_.histories().main().replicas.history().Nodes().contains(subject));
  };
  await_(has_ended, kRecoveryTimeout, Name(subject) + " stays although it is not needed");
  if (shrinks) {
    operator_.GrowBy(subject);
  } else {
    cluster_.Start(subject);
  }
}

// `cluster_size_file` may be stale after a scale-up. The leader must not remove a running member because of that.
bool Drill::KeepsRunningMember(NodeId member) {
  if (world_.draws().Between(kIsSizeStale, 0, 0, 2) != 0) return true;
  const std::uint64_t size = cluster_.declared_size();
  if (!Pause(kPollRound)) return false;
  world_.Note(Name(member) + " runs beyond a stale size");
  probes_.Hit(Probe::k_drill_stale_size);
  cluster_.DeclareSize(member.value());
  Pause(kPollRound);
  cluster_.DeclareSize(size);
  const auto stays = [&] { return tolerance_.IsInAllMemberships(member) && truth_.Leader(); };
  return Pause(kPollInterval) && await_(stays, kStepTimeout, Name(member) + " is removed although it runs");
}

bool Drill::ExpectWrites(Duration span, const std::string& when) {
  pb::Command command;
  command.mutable_transaction()->add_else_then()->mutable_put()->set_key("needs space, and is never written");
  const auto written_at = std::make_shared<Instant>(world_.now());
  const auto on_outcome = [&world = world_, written_at](bool is_acknowledged) {
    if (is_acknowledged) *written_at = world.now();
  };
  const auto is_recent = [&] { return world_.now() - *written_at <= kStepTimeout; };
  for (const Instant end = world_.now() + span; world_.now() < end;) {
    if (const auto leader = roster_.Leader()) client_.Write(*leader, command, on_outcome);
    if (!Pause(kPollInterval) || !await_(is_recent, Duration(), "no write succeeds " + when)) return false;
  }
  return true;
}

}  // namespace metasrv::sim
