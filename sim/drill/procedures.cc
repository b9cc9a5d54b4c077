// The table of the drill's procedures.
#include <algorithm>
#include <array>
#include <utility>

#include "sim/drill/drill.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kProcedure("drill.order");
constexpr io::DrawKind kExtraProcedure("drill.extra");

// What a procedure needs of the cluster.
struct Needs {
  bool is_whole = false;
  std::size_t followers = 0;  // that vote and survive
};
constexpr Needs kNothing;
constexpr Needs kFollower{.followers = 1};
constexpr Needs kWhole{.is_whole = true};
constexpr Needs kWholePair{.is_whole = true, .followers = 1};
constexpr Needs kWholeTrio{.is_whole = true, .followers = 2};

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
// A deaf or mute node may undo its removal at any time, and a leader may take it for a good successor.
bool HealsAll(const RunOptions& o) { return o.healing_mode() == Healing::kAll; }
bool LeavesDead(const RunOptions& o) { return o.healing_mode() == Healing::kCoreDead; }
bool OnlyCompares(const RunOptions& o) { return o.scrub_ms == 0 && o.checkpoint_interval <= 100; }

struct Procedure {
  Probe name;
  std::uint64_t weight;
  bool (*fits)(const RunOptions& options);
  Needs needs;
  void (Drill::*perform)();
};

}  // namespace

void Drill::Perhaps(std::uint32_t ppm, std::size_t followers, void (Drill::*perform)()) {
  if (!IsWhole() || !Serves() || !world_.draws().Chance(kExtraProcedure, 0, ppm)) return;
  leader_ = *cluster_.Leader();
  if (VotersBeside(leader_, leader_).size() >= followers) (this->*perform)();
  Repair();
}

void Drill::PerhapsDisturbFollower(std::vector<NodeId> survivors) {
  survivors_ = std::move(survivors);
  Perhaps(700'000, 1, &Drill::CutFromLeader);
}

void Drill::PerhapsJudgeAutomation(std::vector<NodeId> survivors) {
  survivors_ = std::move(survivors);
  Perhaps(250'000, 2, &Drill::JudgeAutomation);
}

void Drill::DrawProcedure() {
  using enum Probe;
  static constexpr std::array kProcedures = std::to_array<Procedure>({
      {k_drill_transfer, 4, InAnyRun, kFollower, &Drill::Transfer},
      {k_drill_stop, 4, HealsAll, kFollower, &Drill::StopLeader},
      {k_drill_snapshot, 4, InAnyRun, kNothing, &Drill::TakeSnapshot},
      {k_drill_room, 4, HealsAll, kNothing, &Drill::MakeRoom},
      {k_drill_move_all, 4, InAnyRun, kWhole, &Drill::MoveAll},
      {k_drill_wipe, 4, InAnyRun, kWhole, &Drill::Wipe},
      {k_drill_swap, 4, InAnyRun, kWholePair, &Drill::SwapAddresses},
      {k_drill_promote, 4, HasLearner, kWhole, &Drill::PromoteLearner},
      {k_drill_rolling, 4, InAnyRun, kWhole, &Drill::ChangeConfiguration},
      {k_drill_feature, 4, InAnyRun, kNothing, &Drill::SetFeature},
      {k_drill_force, 4, InAnyRun, kWholePair, &Drill::ForceSingleVoter},
      {k_drill_force_lagging, 4, HasArchive, kWholeTrio, &Drill::ForceLaggingVoter},
      {k_drill_quorum, 8, InAnyRun, kWholePair, &Drill::LoseQuorum},
      {k_drill_backup, 4, HasArchive, kNothing, &Drill::TakeBackup},
      {k_drill_outage, 4, HasArchive, kWhole, &Drill::RepairBucket},
      {k_drill_mistakes, 6, InAnyRun, kWhole, &Drill::MakeMistakes},
      {k_drill_rejoin, 8, HealsAll, kNothing, &Drill::RemoveAndJoin},
      {k_drill_remove_dead, 8, LeavesDead, kNothing, &Drill::RemoveDead},
      // One member degrades, or all do.
      {k_drill_slow_leader, 2, InAnyRun, kWholeTrio, &Drill::SlowDown},
      {k_drill_hung_leader, 2, InAnyRun, kWholeTrio, &Drill::HangDisk},
      {k_drill_full_leader, 2, InAnyRun, kWholeTrio, &Drill::FillAlmost},
      {k_drill_full_follower, 4, InAnyRun, kWholeTrio, &Drill::FillFollower},
      {k_drill_all_full, 2, InAnyRun, kWholeTrio, &Drill::FillAll},
      {k_drill_all_slow, 4, InAnyRun, kWholeTrio, &Drill::FailOverOnSlowDisks},
      {k_drill_clock, 2, InAnyRun, kWholeTrio, &Drill::SetClockAhead},
      {k_drill_creeping_clock, 1, InAnyRun, kWholeTrio, &Drill::LetClockCreep},
      {k_drill_slow_clock, 1, InAnyRun, kWholeTrio, &Drill::RestartWithSlowClock},
      {k_drill_dns, 4, HasStreams, kWholeTrio, &Drill::FailOverWithoutDns},
      {k_drill_link, 4, InAnyRun, kWholeTrio, &Drill::CutLink},
      {k_drill_corruption, 4, InAnyRun, kWholeTrio, &Drill::CorruptDirectory},
      {k_drill_divergence, 4, OnlyCompares, kWholeTrio, &Drill::Diverge},
      // After faults the first two have chances of their own, and the others would check nothing.
      {k_drill_automation, 12, IsScenario, kWholeTrio, &Drill::JudgeAutomation},
      {k_drill_cut_from_leader, 8, IsScenario, kWholeTrio, &Drill::CutFromLeader},
      {k_drill_lost_votes, 4, InScenario<HasStreams>, kWholeTrio, &Drill::TransferBesideWrongAddress},
      {k_drill_narrow_fetch, 8, InScenario<Scrubs>, kWholeTrio, &Drill::FetchOverNarrowLink},
      {k_drill_oldest_lost, 4, InScenario<HasArchive>, kWhole, &Drill::LoseOldestBackup},
  });
  std::vector<const Procedure*> lots;
  for (const Procedure& procedure : kProcedures) {
    const Needs& needs = procedure.needs;
    const bool is_possible = (IsWhole() || !needs.is_whole) && VotersBeside(leader_, leader_).size() >= needs.followers;
    if (is_possible && procedure.fits(options_)) lots.insert(lots.end(), procedure.weight, &procedure);
  }
  const Procedure& drawn = *lots[world_.draws().Between(kProcedure, 0, 0, lots.size() - 1)];
  is_skipped_ = false;
  (this->*drawn.perform)();
  probes_.Hit(is_skipped_ ? k_drill_skipped : drawn.name);
  if (is_skipped_) world_.Note("the operator skips " + std::string(ProbeNames()[std::to_underlying(drawn.name)]));
}

}  // namespace metasrv::sim
