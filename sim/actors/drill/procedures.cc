// The table of the drill's procedures.
#include <algorithm>
#include <array>
#include <utility>

#include "sim/actors/drill/drill.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kProcedure("drill.order");
constexpr io::DrawKind kExtraProcedure("drill.extra");

// The preconditions of a procedure.
struct Needs {
  bool all_nodes = false;     // Every node has survived, and none has been copied.
  std::size_t followers = 0;  // the minimum number of surviving followers that vote
};
constexpr Needs kAnyCluster;
constexpr Needs kOneFollower{.followers = 1};
constexpr Needs kAllNodes{.all_nodes = true};
constexpr Needs kAllNodesTwoVoters{.all_nodes = true, .followers = 1};
constexpr Needs kAllNodesThreeVoters{.all_nodes = true, .followers = 2};

bool InAnyRun(const RunOptions& /*o*/) { return true; }
bool HasArchive(const RunOptions& o) { return o.archive != 0; }
bool HasLearner(const RunOptions& o) { return o.learners != 0; }
bool HasStreams(const RunOptions& o) { return o.peer_streams != 0; }
bool Scrubs(const RunOptions& o) { return o.scrub_ms != 0; }
bool IsScenario(const RunOptions& o) { return o.scenario == kOnlyScenario; }
template <auto Fits>
bool InScenario(const RunOptions& o) {
  return IsScenario(o) && Fits(o);
}
// Some procedures need every node healed. A node that cannot receive or cannot send may undo its removal at any time,
// and a leader may mistake it for a good successor.
bool HealsAll(const RunOptions& o) { return o.healing_mode() == Healing::kAll; }
bool LeavesDead(const RunOptions& o) { return o.healing_mode() == Healing::kCoreDead; }
bool ComparesWithoutScrubs(const RunOptions& o) { return o.scrub_ms == 0 && o.checkpoint_interval <= 100; }

struct Procedure {
  Probe name;
  std::uint64_t weight;
  bool (*fits)(const RunOptions& options);  // whether the procedure applies to a run with these options
  Needs needs;
  void (Drill::*perform)();
};

}  // namespace

void Drill::MaybePerform(NodeSet survivors, std::uint32_t ppm, std::size_t followers, void (Drill::*perform)()) {
  survivors_ = std::move(survivors);
  if (!HasAllNodes() || !IsServing() || !world_.draws().Chance(kExtraProcedure, 0, ppm)) return;
  leader_ = *roster_.Leader();
  if (Followers().size() >= followers) (this->*perform)();
  Repair();
}

void Drill::DrawProcedure() {
  using enum Probe;
  static constexpr std::array kProcedures = std::to_array<Procedure>({
      {k_drill_transfer, 4, InAnyRun, kOneFollower, &Drill::Transfer},
      {k_drill_stop, 4, HealsAll, kOneFollower, &Drill::StopLeader},
      {k_drill_snapshot, 4, InAnyRun, kAnyCluster, &Drill::TakeSnapshot},
      {k_drill_room, 4, HealsAll, kAnyCluster, &Drill::FreeDiskSpace},
      {k_drill_move_all, 4, InAnyRun, kAllNodes, &Drill::MoveAll},
      {k_drill_wipe, 4, InAnyRun, kAllNodes, &Drill::Wipe},
      {k_drill_swap, 4, InAnyRun, kAllNodesTwoVoters, &Drill::SwapAddresses},
      {k_drill_promote, 4, HasLearner, kAllNodes, &Drill::PromoteLearner},
      {k_drill_rolling, 4, InAnyRun, kAllNodes, &Drill::ChangeConfiguration},
      {k_drill_feature, 4, InAnyRun, kAnyCluster, &Drill::SetFeature},
      {k_drill_force, 4, InAnyRun, kAllNodesTwoVoters, &Drill::ForceSingleVoter},
      {k_drill_force_lagging, 4, HasArchive, kAllNodesThreeVoters, &Drill::ForceLaggingVoter},
      {k_drill_quorum, 8, InAnyRun, kAllNodesTwoVoters, &Drill::LoseQuorum},
      {k_drill_backup, 4, HasArchive, kAnyCluster, &Drill::TakeBackup},
      {k_drill_outage, 4, HasArchive, kAllNodes, &Drill::RepairBucket},
      {k_drill_mistakes, 6, InAnyRun, kAllNodes, &Drill::SendInvalidRequests},
      {k_drill_rejoin, 8, HealsAll, kAnyCluster, &Drill::RemoveAndJoin},
      {k_drill_remove_dead, 8, LeavesDead, kAnyCluster, &Drill::RemoveDead},
      // One member degrades, or all do.
      {k_drill_slow_leader, 2, InAnyRun, kAllNodesThreeVoters, &Drill::SlowLeaderDisk},
      {k_drill_hung_leader, 2, InAnyRun, kAllNodesThreeVoters, &Drill::HangLeaderDisk},
      {k_drill_no_successor, 2, InAnyRun, kAllNodesThreeVoters, &Drill::HangDisksWithoutSuccessor},
      {k_drill_full_leader, 2, InAnyRun, kAllNodesThreeVoters, &Drill::AlmostFillLeaderDisk},
      {k_drill_full_follower, 4, InAnyRun, kAllNodesThreeVoters, &Drill::FillFollowerDisk},
      {k_drill_all_full, 2, InAnyRun, kAllNodesThreeVoters, &Drill::AlmostFillAllDisks},
      {k_drill_all_slow, 4, InAnyRun, kAllNodesThreeVoters, &Drill::FailOverOnSlowDisks},
      {k_drill_clock, 2, InAnyRun, kAllNodesThreeVoters, &Drill::SetClockAhead},
      {k_drill_creeping_clock, 1, InAnyRun, kAllNodesThreeVoters, &Drill::LetClockCreep},
      {k_drill_slow_clock, 1, InAnyRun, kAllNodesThreeVoters, &Drill::RestartWithSlowClock},
      {k_drill_dns, 4, HasStreams, kAllNodesThreeVoters, &Drill::FailOverWithoutDns},
      {k_drill_link, 4, InAnyRun, kAllNodesThreeVoters, &Drill::CutLink},
      {k_drill_corruption, 4, InAnyRun, kAllNodesThreeVoters, &Drill::CorruptDirectory},
      {k_drill_divergence, 4, ComparesWithoutScrubs, kAllNodesThreeVoters, &Drill::DivergeFollowerState},
      // These run only in scenarios. After faults, the first two are drawn separately and the others would check
      // nothing.
      {k_drill_automation, 12, IsScenario, kAllNodesThreeVoters, &Drill::CheckAutomation},
      {k_drill_cut_from_leader, 8, IsScenario, kAllNodesThreeVoters, &Drill::CutFromLeader},
      {k_drill_lost_votes, 4, InScenario<HasStreams>, kAllNodesThreeVoters, &Drill::TransferBesideWrongAddress},
      {k_drill_narrow_fetch, 8, InScenario<Scrubs>, kAllNodesThreeVoters, &Drill::FetchOverNarrowLink},
      {k_drill_paused_clients, 8, IsScenario, kAnyCluster, &Drill::PauseClientsOnFullDisks},
      {k_drill_stop_all, 30, InScenario<HasArchive>, kAllNodes, &Drill::StopAll},
      {k_drill_oldest_lost, 4, InScenario<HasArchive>, kAllNodes, &Drill::LoseOldestBackup},
  });
  std::vector<const Procedure*> weighted;
  for (const Procedure& procedure : kProcedures) {
    const Needs& needs = procedure.needs;
    const bool is_possible = (HasAllNodes() || !needs.all_nodes) && Followers().size() >= needs.followers;
    if (is_possible && procedure.fits(options_)) weighted.insert(weighted.end(), procedure.weight, &procedure);
  }
  const Procedure& drawn = *weighted[world_.draws().Between(kProcedure, 0, 0, weighted.size() - 1)];
  is_skipped_ = false;
  (this->*drawn.perform)();
  probes_.Hit(is_skipped_ ? k_drill_skipped : drawn.name);
  if (is_skipped_) world_.Note("the operator skips " + std::string(SituationNames()[std::to_underlying(drawn.name)]));
}

}  // namespace metasrv::sim
