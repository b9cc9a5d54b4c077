// Tests that a TTL lasts for its duration, even if wall clocks jump or disagree.
#include <gtest/gtest.h>

#include "common/check.h"
#include "node/driver/log_clock.h"
#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

using test::NodeWorld;

constexpr std::uint64_t kStartMillis = 2'000'000'000'000;
constexpr std::uint64_t kHour = 3'600'000;
constexpr NodeId kSelf(1);
constexpr Duration kReadingAgeMax = Duration::Seconds(2);

Membership Voters(std::uint64_t count) {
  NodeSet ids;
  for (std::uint64_t id = 1; id <= count; ++id) ids.emplace_back(id);
  return {{ids}, ids};
}

TEST(LogClock, FollowsTheWallClockWhileThatIsAheadOfTheLog) {
  test::ManualLoop loop;
  loop.SetWall(kStartMillis);
  LogClock clock(kSelf, loop, kStartMillis - kHour, kReadingAgeMax);
  EXPECT_EQ(clock.Issue(Voters(1)), WallMillis(kStartMillis));
  loop.SetWall(kStartMillis + kHour);
  EXPECT_EQ(clock.Issue(Voters(1)), WallMillis(kStartMillis + kHour));
}

TEST(LogClock, AdvancesAtAlmostRealTimeWhileTheWallClockIsBehind) {
  test::ManualLoop loop;
  loop.SetWall(kStartMillis);
  LogClock clock(kSelf, loop, kStartMillis + kHour, kReadingAgeMax);
  EXPECT_EQ(clock.Issue(Voters(1)), WallMillis(kStartMillis + kHour));
  loop.RunFor(Duration::Seconds(100));
  EXPECT_EQ(clock.Issue(Voters(1)), WallMillis(kStartMillis + kHour + 95'000));
  // After twenty hours the wall clock has caught up with log time.
  loop.RunFor(Duration::Seconds(20 * 3600));
  EXPECT_EQ(clock.Issue(Voters(1)), loop.WallNow());
}

TEST(LogClock, JumpsToALaterEntryButIsNotSetBackByADelayedOne) {
  test::ManualLoop loop;
  loop.SetWall(kStartMillis);
  LogClock clock(kSelf, loop, kStartMillis + kHour, kReadingAgeMax);
  loop.RunFor(Duration::Seconds(10));
  const WallMillis before = clock.Issue(Voters(1));
  clock.Note(kStartMillis + kHour + 9000);  // an entry that a leader with the same pace wrote half a second ago
  EXPECT_EQ(clock.Issue(Voters(1)), before);
  clock.Note(kStartMillis + 2 * kHour);
  EXPECT_EQ(clock.Issue(Voters(1)), WallMillis(kStartMillis + 2 * kHour));
}

TEST(LogClock, TakesAnyTimeThatABackupMayHold) {
  test::ManualLoop loop;
  LogClock clock(kSelf, loop, UINT64_MAX, kReadingAgeMax);
  loop.RunFor(Duration::Seconds(10));
  EXPECT_EQ(clock.Issue(Voters(1)), WallMillis(UINT64_MAX));
}

TEST(LogClock, JumpsOnlyWithAMajorityOfTheWallClocks) {
  test::ManualLoop loop;
  loop.SetWall(kStartMillis + kHour);
  LogClock clock(kSelf, loop, kStartMillis, kReadingAgeMax);
  clock.NoteWallClock(NodeId(2), WallMillis(kStartMillis));
  EXPECT_EQ(clock.Peek(Voters(3)), WallMillis(kStartMillis)) << "a voter that was never heard does not agree";
  clock.NoteWallClock(NodeId(3), WallMillis(kStartMillis));
  clock.NoteWallClock(NodeId(4), WallMillis(kStartMillis + kHour));
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kStartMillis)) << "a learner does not count";
  clock.NoteWallClock(NodeId(3), WallMillis(kStartMillis + kHour));
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kStartMillis + kHour));
}

TEST(LogClock, KeepsItsPaceWhileOneClockIsBehind) {
  test::ManualLoop loop;
  loop.SetWall(kStartMillis);
  LogClock of_pair(kSelf, loop, kStartMillis, kReadingAgeMax);
  of_pair.NoteWallClock(NodeId(2), WallMillis(kStartMillis - kHour));
  LogClock of_three(kSelf, loop, kStartMillis, kReadingAgeMax);
  for (const std::uint64_t peer : {2U, 3U}) of_three.NoteWallClock(NodeId(peer), WallMillis(kStartMillis));
  loop.RunFor(Duration::Seconds(100));
  EXPECT_EQ(of_pair.Issue(Voters(2)), WallMillis(kStartMillis + 100'000));
  loop.SetWall(kStartMillis - kHour);
  EXPECT_EQ(of_three.Issue(Voters(3)), WallMillis(kStartMillis + 100'000));
}

TEST(LogClock, DoesNotFollowAWallClockThatCreepsAhead) {
  test::ManualLoop loop;
  LogClock clock(kSelf, loop, kStartMillis, kReadingAgeMax);
  for (const std::uint64_t peer : {2U, 3U}) clock.NoteWallClock(NodeId(peer), WallMillis(kStartMillis));
  for (std::uint64_t step = 0; step < 100; ++step) {
    loop.SetWall(kStartMillis + 500 * step);
    EXPECT_LE(clock.Issue(Voters(3)), WallMillis(kStartMillis + 1000));
  }
}

TEST(LogClock, IgnoresAClockThatIsBehindTheLogAfterARestart) {
  test::ManualLoop loop;
  loop.SetWall(kStartMillis + 40'000);
  LogClock clock(kSelf, loop, kStartMillis, kReadingAgeMax);
  clock.NoteWallClock(NodeId(2), WallMillis(kStartMillis - 8 * kHour));
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kStartMillis + 40'000));
  EXPECT_FALSE(clock.lags());
}

TEST(LogClock, CatchesUpBySlewingAfterResumingWithClocksThatDisagree) {
  test::ManualLoop loop;
  loop.SetWall(kStartMillis + 40'000);
  LogClock clock(kSelf, loop, kStartMillis, kReadingAgeMax);
  clock.NoteWallClock(NodeId(2), WallMillis(kStartMillis + 10'000));
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kStartMillis + 10'000));
  clock.NoteWallClock(NodeId(3), WallMillis(kStartMillis + 40'000));
  loop.RunFor(Duration::Seconds(100));
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kStartMillis + 115'000));
  EXPECT_TRUE(clock.lags());

  LogClock successor(NodeId(3), loop, kStartMillis, kReadingAgeMax);
  successor.NoteWallClock(kSelf, loop.WallNow());
  successor.Follow(clock.report());
  EXPECT_EQ(successor.Issue(Voters(3)), WallMillis(kStartMillis + 115'000));
  loop.RunFor(Duration::Seconds(600));
  EXPECT_EQ(successor.Issue(Voters(3)), loop.WallNow());
  EXPECT_FALSE(successor.lags());
}

// Puts `key` with a TTL through node `via`, and returns how long the key exists in virtual time.
Duration Lifetime(NodeWorld& world, std::uint64_t via, const std::string& key, std::uint64_t ttl_ms) {
  pb::Command command = test::PutCommand(key, "v");
  command.mutable_upsert_kv()->mutable_value_meta()->set_ttl_ms(ttl_ms);
  std::optional<Outcome> written;
  world.node(via).Write(std::move(command), [&](Outcome result) { written = std::move(result); });
  CHECK(world.RunUntil([&] { return written.has_value(); }));
  const Instant begin = world.loop.Now();
  while (!world.Get(via, key).empty() && world.loop.Now() < begin + Duration::Seconds(3600)) {
    world.loop.RunFor(Duration::Millis(100));
  }
  return world.loop.Now() - begin;
}

TEST(TimeToLive, IsADurationAfterTheClockWasAnHourAheadAlsoForTheNextLeader) {
  NodeWorld world;
  world.GrowTo(3);
  world.loop.SetWall(kStartMillis + kHour);
  world.Put(1, "k", "v");
  world.loop.SetWall(kStartMillis);
  for (int leader = 0; leader < 2; ++leader) {
    const Duration lived = Lifetime(world, world.AwaitLeader(), "short", 10'000);
    EXPECT_GE(lived, Duration::Seconds(9));
    EXPECT_LE(lived, Duration::Seconds(12));
    world.Crash(world.AwaitLeader());
  }
}

TEST(TimeToLive, ARecordThatHasExpiredForAReadDoesNotReturnUnderALeaderWithAnEarlierClock) {
  NodeWorld world;
  world.GrowTo(3);
  pb::Command command = test::PutCommand("k", "v");
  command.mutable_upsert_kv()->mutable_value_meta()->set_ttl_ms(kHour);
  world.node(1).Write(std::move(command), [](const Outcome&) {});
  world.loop.RunFor(Duration::Seconds(1));
  const std::uint64_t right = world.loop.WallNow().value();
  world.loop.SetWall(right + 2 * kHour);
  world.loop.RunFor(Duration::Seconds(1));
  ASSERT_EQ(world.Get(1, "k"), "");
  world.loop.SetWall(right);
  EXPECT_EQ(world.Get(2, "k"), "");
  world.Crash(1);
  EXPECT_EQ(world.Get(world.AwaitLeader(), "k"), "");
}

TEST(LogClock, AReadingFromAnEarlierLeadershipMakesNoMajorityWithAWrongClock) {
  test::ManualLoop loop;
  loop.SetWall(kStartMillis);
  LogClock clock(kSelf, loop, kStartMillis, kReadingAgeMax);
  clock.NoteWallClock(NodeId(2), WallMillis(kStartMillis + kHour));
  clock.NoteWallClock(NodeId(3), WallMillis(kStartMillis));
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kStartMillis));
  // While another node leads, the clock of node 2 is corrected and the clock of node 3 jumps ahead. Node 3 then elects
  // this node.
  loop.RunFor(Duration::Seconds(60));
  clock.NoteWallClock(NodeId(3), WallMillis(kStartMillis + 60'000 + kHour));
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kStartMillis + 60'000));
}

TEST(LogClock, ANodeThatIsElectedAfterItsRestartLearnsFromItsVotersThatLogTimeLags) {
  test::ManualLoop loop;
  loop.SetWall(kStartMillis + kHour);
  LogClock clock(kSelf, loop, kStartMillis, kReadingAgeMax);
  clock.NoteWallClock(NodeId(2), loop.WallNow());
  clock.Inherit({WallMillis(kStartMillis), true});
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kStartMillis));
}

}  // namespace
}  // namespace metasrv::node
