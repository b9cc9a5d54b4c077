// Ordinary events: restarts, leadership transfers, removals and disk stalls, which Databend's clients must not notice.
#include <algorithm>

#include "sim/actors/drill/drill.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kOrdinaryEvent("ordinary.event");
constexpr io::DrawKind kOrdinarySubject("ordinary.hits_leader");
constexpr io::DrawKind kOrdinaryPause("ordinary.pause");
constexpr io::DrawKind kOrdinaryStall("ordinary.stall");
constexpr io::DrawKind kOrdinaryWipe("ordinary.wipe");
constexpr io::DrawKind kOrdinaryMass("ordinary.mass");
constexpr Duration kOrdinaryPauseMax = Duration::Millis(1500);
constexpr std::uint64_t kStallMinMs = 200;
constexpr std::uint64_t kStallMaxMs = 10'000;

enum class OrdinaryEvent : std::uint8_t { kRestart, kTransfer, kRemoval, kStall };
// What removes many records at once during a stall.
enum class MassDeletion : std::uint8_t { kNone, kExpiry, kPrefix };

constexpr const char* kMassPrefix = "mass/";
constexpr int kMassRecords = 120;

}  // namespace

void Drill::RunOrdinaryEvent(OrdinaryCheck& check) {
  survivors_ = cluster_.nodes();
  if (!PauseUpTo(kOrdinaryPauseMax) || !AwaitAllVoters()) return;
  leader_ = *roster_.Leader();
  const bool hits_leader = world_.draws().Chance(kOrdinarySubject, 0, 500'000);
  const NodeId subject = hits_leader ? leader_ : DrawFrom(Followers()).value();
  switch (static_cast<OrdinaryEvent>(world_.draws().Between(kOrdinaryEvent, 0, 0, 3))) {
    case OrdinaryEvent::kRestart:
      probes_.Hit(Probe::k_ordinary_restart);
      if (StopAndWait(subject)) cluster_.Start(subject);
      break;
    case OrdinaryEvent::kTransfer:
      probes_.Hit(Probe::k_ordinary_transfer);
      Transfer();
      break;
    case OrdinaryEvent::kRemoval: RemoveAndAdd(subject); break;
    case OrdinaryEvent::kStall: StallDisk(subject, check); break;
  }
  AwaitAllVoters();
}

bool Drill::AwaitAllVoters() {
  const auto is_voter = [this](NodeId id) {
    return cluster_.Ready(id) && !cluster_.Stopping(id) && !roster_.Leaving(id) && !MembershipAt(id).IsJoint() &&
           MembershipAt(id).Voters() == survivors_;
  };
  const auto is_whole = [&] { return roster_.Leader() && std::ranges::all_of(survivors_, is_voter); };
  return await_(is_whole, kRecoveryTimeout, "the cluster does not become whole") &&
         std::ranges::all_of(survivors_, [&](NodeId id) { return PollUntilOk(id, "/v1/ready", kRecoveryTimeout); }) &&
         await_(is_whole, kRecoveryTimeout, "the cluster does not stay whole");
}

bool Drill::PauseUpTo(Duration longest) {
  return Pause(Millis(world_.draws().Between(kOrdinaryPause, 0, 10, longest.millis())));
}

bool Drill::StopAndWait(NodeId machine) {
  cluster_.StopGracefully(machine, [] {});
  return await_([&] { return !cluster_.StepOf(machine); }, kRecoveryTimeout, Name(machine) + " does not stop") &&
         PauseUpTo(kOrdinaryPauseMax);
}

// The removed node keeps running for a while, and then joins again with its directory or an empty one.
void Drill::RemoveAndAdd(NodeId machine) {
  probes_.Hit(Probe::k_ordinary_removal);
  // A leader refuses its own removal, so the operator transfers leadership first (docs/operate/remove-node.md).
  if (machine == leader_) {
    Transfer();
    if (!AwaitAllVoters()) return;
    leader_ = *roster_.Leader();
  }
  if (!Remove(leader_, machine) || !PauseUpTo(kOrdinaryPauseMax * 4) || !StopAndWait(machine)) return;
  if (world_.draws().Chance(kOrdinaryWipe, 0, 500'000)) cluster_.WipeDisk(machine);
  operator_.Rejoin(machine);
}

void Drill::StallDisk(NodeId machine, OrdinaryCheck& check) {
  probes_.Hit(machine == leader_ ? Probe::k_ordinary_leader_stall : Probe::k_ordinary_follower_stall);
  const Duration span = Millis(world_.draws().Between(kOrdinaryStall, 0, kStallMinMs, kStallMaxMs));
  const auto mass = static_cast<MassDeletion>(world_.draws().Between(kOrdinaryMass, 0, 0, 2));
  const Duration delete_after = Millis(world_.draws().Between(kOrdinaryMass, 1, 50, 1500));
  if (mass != MassDeletion::kNone) {
    pb::Command fill;
    const Duration ttl = mass == MassDeletion::kExpiry ? delete_after : Duration::Seconds(3600);
    for (int i = 0; i < kMassRecords; ++i) fill = PutWithTtl(kMassPrefix + std::to_string(i), ttl, std::move(fill));
    if (!Write(leader_, std::move(fill))) return;
  }
  world_.Note("the disk of " + Name(machine) + " stalls for " + std::to_string(span.millis()) + " ms");
  io::SimDisk& disk = cluster_.machine(machine).disk();
  check.OnStall(machine, world_.now(), world_.now() + span);
  disk.SetStalled(true);
  world_.After(span, [&disk] { disk.SetStalled(false); });
  if (mass != MassDeletion::kNone && delete_after < span) probes_.Hit(Probe::k_ordinary_mass_deletion);
  if (!Pause(std::min(delete_after, span))) return;
  if (mass == MassDeletion::kPrefix) {
    pb::Command deletion;
    deletion.mutable_transaction()->add_if_then()->mutable_delete_by_prefix()->set_prefix(kMassPrefix);
    static_cast<void>(BeginWrite(leader_, std::move(deletion)));
  }
  if (delete_after < span) Pause(span - delete_after);
}

}  // namespace metasrv::sim
