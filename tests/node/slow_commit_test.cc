#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

class SlowCommit : public ::testing::Test {
 protected:
  SlowCommit() { world_.GrowTo(3); }

  // Makes a write while the logs of the nodes `stalled` hang for `stall`. Returns the reported cause of the delay.
  std::optional<CommitDelay> DelayWith(const std::vector<std::uint64_t>& stalled, Duration stall) {
    std::optional<Outcome> outcome;
    for (const std::uint64_t id : stalled) world_[id].log.hold = true;
    world_.node(1).Write(test::PutCommand("k", "v"), [&](Outcome result) { outcome = std::move(result); });
    world_.loop.RunFor(stall);
    for (const std::uint64_t id : stalled) world_[id].log.Release();
    EXPECT_TRUE(world_.RunUntil([&] { return outcome.has_value(); }));
    return outcome ? outcome->delay : std::nullopt;
  }

  test::NodeWorld world_;
};

TEST_F(SlowCommit, IsAttributedToWhatItHasMostlyWaitedFor) {
  const Duration stall = kSlowCommit * 3;
  EXPECT_EQ(DelayWith({1, 2}, stall), CommitDelay::kLogWrite);
  EXPECT_EQ(DelayWith({2, 3}, stall), CommitDelay::kPeer);
  world_[1].file_work = CommitDelay::kDeletion;
  EXPECT_EQ(DelayWith({1, 2}, stall), CommitDelay::kDeletion);
  EXPECT_EQ(DelayWith({2, 3}, stall), CommitDelay::kPeer);
}

TEST_F(SlowCommit, AFastOneHasNoCauseAndNoTraceEvent) {
  world_[1].trace.events.clear();
  EXPECT_EQ(DelayWith({2}, kSlowCommit * 3), std::nullopt);
  EXPECT_EQ(std::ranges::count(world_[1].trace.events, TraceKind::kSlowCommit, &TraceEvent::kind), 0);
}

}  // namespace
}  // namespace metasrv::node
