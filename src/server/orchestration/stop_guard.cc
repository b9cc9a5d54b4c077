#include "server/orchestration/stop_guard.h"

#include <algorithm>
#include <utility>

#include "server/orchestration/decisions.h"

namespace metasrv::server {
namespace {

// One late report must not cost the quorum.
constexpr int kFutileRoundsMax = 3;
// Nodes that have seen each other try again at different times.
constexpr std::uint64_t kPauseMinMillis = 100;
constexpr std::uint64_t kPauseMaxMillis = 900;

}  // namespace

StopGuard::StopGuard(Platform& platform, node::Node& node, Health& health, Duration wait_max,
                     std::function<void()> stop)
    : platform_(platform),
      node_(node),
      health_(health),
      deadline_(platform.clock().Now() + wait_max),
      stop_(std::move(stop)),
      random_(platform.RandomSeed()),
      timer_(platform.loop()) {
  health_.SetStop(StopState::kWaiting);
  timer_.Set(platform_.clock().Now(), [this] { Try(); });
}

void StopGuard::Try() {
  if (platform_.clock().Now() >= deadline_) {
    platform_.log().Warn("`raft_config.stop_wait` has passed: stopping, although the cluster may lose its quorum");
    return stop_();
  }
  health_.SetStop(StopState::kStopping);
  node_.AskMembers(node::ReportDetail::kBrief,
                   lifetime_.Guard([this](const auto& answers) { OnReports(ReportsOf(answers)); }));
}

void StopGuard::OnReports(const std::vector<HealthReport>& members) {
  const Membership& membership = node_.raft().membership();
  const StopVerdict verdict = JudgeStop(node_.id(), membership, members);
  futile_rounds_ = verdict == StopVerdict::kFutile ? futile_rounds_ + 1 : 0;
  if (verdict == StopVerdict::kSafe || futile_rounds_ == kFutileRoundsMax) return stop_();
  health_.SetStop(StopState::kWaiting);
  const Instant now = platform_.clock().Now();
  if (verdict == StopVerdict::kNeeded && !std::exchange(has_warned_, true)) {
    platform_.log().Warn(
        "The other voters need this node for their quorum. It stops when they have one without it, or when it is "
        "removed from the cluster; a second signal stops it now");
  }
  // A leader cannot remove itself.
  if (const auto next = NextLeader(membership, members); next && node_.raft().leads()) {
    static_cast<void>(node_.TransferLeadership(next));
  }
  const auto pause = Duration::Millis(static_cast<std::int64_t>(random_.Between(kPauseMinMillis, kPauseMaxMillis)));
  timer_.Set(std::min(now + pause, deadline_), [this] { Try(); });
}

}  // namespace metasrv::server
