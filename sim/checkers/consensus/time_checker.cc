#include "sim/checkers/consensus/time_checker.h"

#include <ranges>
#include <utility>

#include "io/sim/sim_clock.h"

namespace metasrv::sim {

void TimeChecker::OnWritten(NodeId machine, Instant began, Instant ended, LogIndex index) {
  const History& history = replicas_.history();
  if (index < history.begin() || index >= history.end() || replicas_.Find(machine)->leads != history.At(index).id.term)
    return;
  probes_.Hit(Probe::k_log_time_checked);
  log_time_.OnWritten(machine, began, ended, history.At(index).log_time);
}

void TimeChecker::OnRunning(const Replica& /*replica*/) {
  if (ttls_.lags()) probes_.Hit(Limit::kRestartWhileLagging);
}

void TimeChecker::AfterEvent() {
  const Duration elapsed = world_.now() - Instant();
  const std::int64_t wall_ms = std::int64_t{io::SimClock::kWallEpochMillis} + elapsed.millis();
  bool has_changed = std::exchange(committed_end_, replicas_.committed_end()) != replicas_.committed_end();
  for (const Replica& replica : replicas_.all() | std::views::values) {
    if (replica.raft == nullptr) continue;
    const std::int64_t wall_error_ms = static_cast<std::int64_t>(replica.clock->WallNow().value()) - wall_ms;
    has_changed |= ttls_.OnClock(replica.machine, replica.id, wall_error_ms, replica.clock->Now() - world_.now());
  }
  ttls_.OnTime(world_.now(), wall_ms);
  if (!has_changed) return;
  for (const Membership& membership : replicas_.Memberships()) ttls_.OnVoters(membership.Voters());
}

void TimeChecker::OnStep(const ReplicaStep& step) {
  if (step.is_elected()) log_time_.OnElected(step.view.machine);
}

}  // namespace metasrv::sim
