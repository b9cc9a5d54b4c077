#include "server/orchestration/stop_guard.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/prng.h"
#include "io/await.h"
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

io::Task<> AwaitSafeStop(Platform& platform, node::Node& node, Health& health, Duration wait_max) {
  const Instant deadline = platform.clock().Now() + wait_max;
  Prng random(platform.RandomSeed());
  int useless_rounds = 0;
  bool has_warned = false;
  while (platform.clock().Now() < deadline) {
    health.SetStop(pb::STOP_STOPPING);
    const report::Members members = MembersOf(co_await io::AwaitCallback<std::vector<node::MemberAnswer>>(
        platform.loop(), [&node](auto done) { node.AskMembers(node::ReportDetail::kBrief, done); }));
    const Membership membership = node.membership();
    const StopVerdict verdict = report::DecideStop(node.id(), membership, members);
    useless_rounds = verdict == StopVerdict::kWaitingCannotHelp ? useless_rounds + 1 : 0;
    if (verdict == StopVerdict::kSafe || useless_rounds == kUselessRoundsMax) co_return;
    health.SetStop(pb::STOP_WAITING);
    if (verdict == StopVerdict::kNeeded && !std::exchange(has_warned, true)) {
      platform.log().Warn(
          "The other voters need this node for their quorum. It stops when they have one without it, or when it is "
          "removed from the cluster; a second signal stops it now");
    }
    // A leader that waits to stop transfers its leadership, because a leader cannot remove itself from the cluster.
    if (const auto next = report::NextLeader(membership, members); next && node.raft().leads()) {
      static_cast<void>(node.TransferLeadership(next));
    }
    const auto pause = Duration::Millis(static_cast<std::int64_t>(random.Between(kPauseMinMillis, kPauseMaxMillis)));
    co_await io::SleepUntil(platform.loop(), std::min(platform.clock().Now() + pause, deadline));
  }
  platform.log().Warn("`raft_config.stop_wait` has passed: stopping, although the cluster may lose its quorum");
}

}  // namespace metasrv::server
