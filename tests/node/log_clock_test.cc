// A time to live is a duration, whatever wall clocks do.
#include <gtest/gtest.h>

#include "common/check.h"
#include "node/driver/log_clock.h"
#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

using test::NodeWorld;

constexpr std::uint64_t kNoon = 2'000'000'000'000;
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
  loop.SetWall(kNoon);
  LogClock clock(kSelf, loop, kNoon - kHour, kReadingAgeMax);
  EXPECT_EQ(clock.Issue(Voters(1)), WallMillis(kNoon));
  loop.SetWall(kNoon + kHour);
  EXPECT_EQ(clock.Issue(Voters(1)), WallMillis(kNoon + kHour));
}

TEST(LogClock, GoesOnAlmostAsFastAsTimeWhileTheWallClockIsBehind) {
  test::ManualLoop loop;
  loop.SetWall(kNoon);
  LogClock clock(kSelf, loop, kNoon + kHour, kReadingAgeMax);
  EXPECT_EQ(clock.Issue(Voters(1)), WallMillis(kNoon + kHour));
  loop.RunFor(Duration::Seconds(100));
  EXPECT_EQ(clock.Issue(Voters(1)), WallMillis(kNoon + kHour + 95'000));
  // Log time and wall time meet, twenty hours later.
  loop.RunFor(Duration::Seconds(20 * 3600));
  EXPECT_EQ(clock.Issue(Voters(1)), loop.WallNow());
}

TEST(LogClock, NeverGoesBackBehindAnEntryNorByTheDelayOfEntries) {
  test::ManualLoop loop;
  loop.SetWall(kNoon);
  LogClock clock(kSelf, loop, kNoon + kHour, kReadingAgeMax);
  loop.RunFor(Duration::Seconds(10));
  const WallMillis before = clock.Issue(Voters(1));
  clock.Note(kNoon + kHour + 9000);  // written half a second ago by a leader whose clock goes on alike
  EXPECT_EQ(clock.Issue(Voters(1)), before);
  clock.Note(kNoon + 2 * kHour);
  EXPECT_EQ(clock.Issue(Voters(1)), WallMillis(kNoon + 2 * kHour));
}

TEST(LogClock, TakesAnyTimeThatABackupMayHold) {
  test::ManualLoop loop;
  LogClock clock(kSelf, loop, UINT64_MAX, kReadingAgeMax);
  loop.RunFor(Duration::Seconds(10));
  EXPECT_EQ(clock.Issue(Voters(1)), WallMillis(UINT64_MAX));
}

TEST(LogClock, LeapsOnlyWithAMajorityOfTheWallClocks) {
  test::ManualLoop loop;
  loop.SetWall(kNoon + kHour);
  LogClock clock(kSelf, loop, kNoon, kReadingAgeMax);
  clock.NoteWallClock(NodeId(2), WallMillis(kNoon));
  EXPECT_EQ(clock.Peek(Voters(3)), WallMillis(kNoon)) << "a voter that was never heard does not agree";
  clock.NoteWallClock(NodeId(3), WallMillis(kNoon));
  clock.NoteWallClock(NodeId(4), WallMillis(kNoon + kHour));
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kNoon)) << "a learner does not count";
  clock.NoteWallClock(NodeId(3), WallMillis(kNoon + kHour));
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kNoon + kHour));
}

TEST(LogClock, KeepsItsPaceWhileOneClockIsBehind) {
  test::ManualLoop loop;
  loop.SetWall(kNoon);
  LogClock of_pair(kSelf, loop, kNoon, kReadingAgeMax);
  of_pair.NoteWallClock(NodeId(2), WallMillis(kNoon - kHour));
  LogClock of_three(kSelf, loop, kNoon, kReadingAgeMax);
  for (const std::uint64_t peer : {2U, 3U}) of_three.NoteWallClock(NodeId(peer), WallMillis(kNoon));
  loop.RunFor(Duration::Seconds(100));
  EXPECT_EQ(of_pair.Issue(Voters(2)), WallMillis(kNoon + 100'000));
  loop.SetWall(kNoon - kHour);
  EXPECT_EQ(of_three.Issue(Voters(3)), WallMillis(kNoon + 100'000));
}

TEST(LogClock, DoesNotFollowAWallClockThatCreepsAhead) {
  test::ManualLoop loop;
  LogClock clock(kSelf, loop, kNoon, kReadingAgeMax);
  for (const std::uint64_t peer : {2U, 3U}) clock.NoteWallClock(NodeId(peer), WallMillis(kNoon));
  for (std::uint64_t step = 0; step < 100; ++step) {
    loop.SetWall(kNoon + 500 * step);
    EXPECT_LE(clock.Issue(Voters(3)), WallMillis(kNoon + 1000));
  }
}

TEST(LogClock, IgnoresAClockThatIsBehindTheLogAfterARestart) {
  test::ManualLoop loop;
  loop.SetWall(kNoon + 40'000);
  LogClock clock(kSelf, loop, kNoon, kReadingAgeMax);
  clock.NoteWallClock(NodeId(2), WallMillis(kNoon - 8 * kHour));
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kNoon + 40'000));
  EXPECT_FALSE(clock.lags());
}

TEST(LogClock, CatchesUpBySlewingAfterItHasResumedInDoubt) {
  test::ManualLoop loop;
  loop.SetWall(kNoon + 40'000);
  LogClock clock(kSelf, loop, kNoon, kReadingAgeMax);
  clock.NoteWallClock(NodeId(2), WallMillis(kNoon + 10'000));
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kNoon + 10'000));
  clock.NoteWallClock(NodeId(3), WallMillis(kNoon + 40'000));
  loop.RunFor(Duration::Seconds(100));
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kNoon + 115'000));
  EXPECT_TRUE(clock.lags());

  LogClock successor(NodeId(3), loop, kNoon, kReadingAgeMax);
  successor.NoteWallClock(kSelf, loop.WallNow());
  successor.Follow(clock.report());
  EXPECT_EQ(successor.Issue(Voters(3)), WallMillis(kNoon + 115'000));
  loop.RunFor(Duration::Seconds(600));
  EXPECT_EQ(successor.Issue(Voters(3)), loop.WallNow());
  EXPECT_FALSE(successor.lags());
}

// Puts `key` with a time to live, and tells how long it lasts in virtual time.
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
  world.loop.SetWall(kNoon + kHour);
  world.Put(1, "k", "v");
  world.loop.SetWall(kNoon);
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
  loop.SetWall(kNoon);
  LogClock clock(kSelf, loop, kNoon, kReadingAgeMax);
  clock.NoteWallClock(NodeId(2), WallMillis(kNoon + kHour));
  clock.NoteWallClock(NodeId(3), WallMillis(kNoon));
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kNoon));
  // Another node leads while the clock of node 2 is corrected, and that of node 3 leaps. Node 3 then elects this node.
  loop.RunFor(Duration::Seconds(60));
  clock.NoteWallClock(NodeId(3), WallMillis(kNoon + 60'000 + kHour));
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kNoon + 60'000));
}

TEST(LogClock, ANodeThatIsElectedAfterItsRestartLearnsFromItsVotersThatLogTimeLags) {
  test::ManualLoop loop;
  loop.SetWall(kNoon + kHour);
  LogClock clock(kSelf, loop, kNoon, kReadingAgeMax);
  clock.NoteWallClock(NodeId(2), loop.WallNow());
  clock.Inherit({WallMillis(kNoon), true});
  EXPECT_EQ(clock.Issue(Voters(3)), WallMillis(kNoon));
}

}  // namespace
}  // namespace metasrv::node
