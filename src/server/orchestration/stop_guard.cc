#include "server/orchestration/stop_guard.h"

#include <algorithm>
#include <utility>

#include "report/decisions.h"

namespace metasrv::server {
namespace {

using report::StopVerdict;

// The node gives up waiting only after this many consecutive rounds in which waiting could not help, so that one late
// report does not cost the quorum.
constexpr int kUselessRoundsMax = 3;
// The pause between rounds is random, so that nodes that have seen each other stopping retry at different times.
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
  health_.SetStop(pb::STOP_WAITING);
  timer_.Set(platform_.clock().Now(), [this] { PollMembers(); });
}

void StopGuard::PollMembers() {
  if (platform_.clock().Now() >= deadline_) {
    platform_.log().Warn("`raft_config.stop_wait` has passed: stopping, although the cluster may lose its quorum");
    return stop_();
  }
  health_.SetStop(pb::STOP_STOPPING);
  node_.AskMembers(node::ReportDetail::kBrief,
                   lifetime_.Guard([this](const auto& answers) { OnReports(MembersOf(answers)); }));
}

void StopGuard::OnReports(const report::Members& members) {
  const Membership membership = node_.membership();
  const StopVerdict verdict = report::DecideStop(node_.id(), membership, members);
  useless_rounds_ = verdict == StopVerdict::kWaitingCannotHelp ? useless_rounds_ + 1 : 0;
  if (verdict == StopVerdict::kSafe || useless_rounds_ == kUselessRoundsMax) return stop_();
  health_.SetStop(pb::STOP_WAITING);
  const Instant now = platform_.clock().Now();
  if (verdict == StopVerdict::kNeeded && !has_warned_) {
    has_warned_ = true;
    platform_.log().Warn(
        "The other voters need this node for their quorum. It stops when they have one without it, or when it is "
        "removed from the cluster; a second signal stops it now");
  }
  // A leader that waits to stop transfers its leadership, because a leader cannot remove itself from the cluster.
  if (const auto next = report::NextLeader(membership, members); next && node_.raft().leads()) {
    static_cast<void>(node_.TransferLeadership(next));
  }
  const auto pause = Duration::Millis(static_cast<std::int64_t>(random_.Between(kPauseMinMillis, kPauseMaxMillis)));
  timer_.Set(std::min(now + pause, deadline_), [this] { PollMembers(); });
}

}  // namespace metasrv::server
