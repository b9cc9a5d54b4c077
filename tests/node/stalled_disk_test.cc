// Tests a cluster of three in which one disk completes no write (docs/decisions/0052). Node 1 is the leader when the
// stall begins.
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

// The longest acceptable latency: a few round trips of the fake network, plus the election of a leadership transfer.
constexpr Duration kLatencyMax = Duration::Millis(30);
constexpr std::size_t kLogCacheBytes = std::size_t{16} << 20U;

class OneStalledDisk : public testing::TestWithParam<std::uint64_t> {
 protected:
  OneStalledDisk() {
    for (std::uint64_t id = 1; id <= 3; ++id) {
      NodeOptions& options = world_.Add(id).options;
      options.raft.log_cache.bytes_max = kLogCacheBytes;
      options.single = id == 1;
      if (id > 1) options.join = {world_[1].endpoint};
      world_.Start(id);
      EXPECT_TRUE(world_.RunUntil([&] { return world_[id].started.has_value(); }));
    }
    world_.loop.RunFor(Duration::Seconds(1));
    world_[stalled_].log.hold = true;
  }

  const std::uint64_t stalled_ = GetParam();
  test::NodeWorld world_;
};

INSTANTIATE_TEST_SUITE_P(LeaderAndFollower, OneStalledDisk, testing::Values(1, 3));

TEST_P(OneStalledDisk, DelaysNoWriteAndNoReadOfItsNode) {
  const std::uint64_t first_seq = world_.node(2).status().last_seq;
  std::uint64_t writes = 0;
  for (const Instant end = world_.loop.Now() + Duration::Seconds(12); world_.loop.Now() < end;) {
    const std::string value = std::to_string(++writes);
    const Instant start = world_.loop.Now();
    ASSERT_TRUE(world_.Put(stalled_, "k", value).ok());
    ASSERT_EQ(world_.Get(stalled_, "k"), value);
    ASSERT_LE(world_.loop.Now() - start, kLatencyMax) << "write " << writes;
  }
  EXPECT_NE(world_.AwaitLeader(), stalled_);
  EXPECT_EQ(world_.node(stalled_).status().last_seq, first_seq + writes);
}

// No read triggers a heartbeat in this test, so only the responses to commit index updates can reopen the leader's
// in-flight window.
TEST_P(OneStalledDisk, DelaysNoEntryThatAWatchWaitsFor) {
  for (const Instant end = world_.loop.Now() + Duration::Seconds(3); world_.loop.Now() < end;) {
    const Outcome written = world_.Put(2, "k", "v");
    ASSERT_TRUE(written.ok());
    const auto is_applied = [&] {
      return world_.node(stalled_).status().last_seq == written.reply.applied().kv().result().seq();
    };
    ASSERT_TRUE(world_.RunUntil(is_applied, kLatencyMax));
  }
}

TEST_P(OneStalledDisk, CountsForNoCommit) {
  ASSERT_TRUE(world_.Put(2, "k", "v").ok());
  world_.loop.RunFor(Duration::Seconds(3));
  const std::uint64_t leader = world_.AwaitLeader();
  const std::uint64_t third = 6 - leader - stalled_;
  world_.Crash(third);
  bool is_answered = false;
  world_.node(leader).Write(test::PutCommand("k", "w"), [&](const Outcome&) { is_answered = true; });
  EXPECT_FALSE(world_.RunUntil([&] { return is_answered; }, Duration::Seconds(3)));
  world_[stalled_].log.Release();
  EXPECT_TRUE(world_.RunUntil([&] { return is_answered; }, kLatencyMax));
  EXPECT_EQ(world_.Get(leader, "k"), "w");
}

TEST_P(OneStalledDisk, HoldsNoMoreThanTheLogCacheAndOneWindow) {
  const std::string value(std::size_t{1} << 20U, 'v');
  const RaftOptions& raft = world_[stalled_].options.raft;
  for (int i = 0; i < 48; ++i) {
    ASSERT_TRUE(world_.Put(2, "k", value).ok());
    ASSERT_LE(world_.node(stalled_).status().log_cached_bytes,
              kLogCacheBytes + raft.inflight_bytes_max + raft.append_bytes_max);
  }
  std::optional<ReadStatus> status;
  world_.node(stalled_).Read([&](const ReadResult& result) { status = result.status; });
  ASSERT_TRUE(world_.RunUntil([&] { return status.has_value(); }));
  EXPECT_EQ(status, ReadStatus::kBehind);
  world_[stalled_].log.Release();
  EXPECT_EQ(world_.Get(stalled_, "k").size(), value.size());
}

}  // namespace
}  // namespace metasrv::node
