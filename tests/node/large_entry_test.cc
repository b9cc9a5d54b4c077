// Tests entries that touch more rows than one loop turn or one batch may process, and a log that outgrows its disk.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "tests/support/collecting_watcher.h"
#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

std::vector<std::string> KeysOf(const test::CollectingWatcher& watcher) {
  std::vector<std::string> keys;
  for (const meta::WatchResponse& message : watcher.messages) keys.push_back(message.event().key());
  return keys;
}

class LargeEntries : public ::testing::Test {
 protected:
  static constexpr int kKeys = 500;

  LargeEntries() {
    NodeOptions& options = world_.Add(1).options;
    options.single = true;
    options.loop_work.rows = 40;
    options.batch_work.rows = 400;
    options.watch.buffer_bytes = 8000;
    options.flush_bytes = 40'000;
    options.keep_log_bytes = 200'000;
    world_.Start(1);
    world_.AwaitLeader();
  }

  void Write(pb::Command command) {
    std::optional<Outcome> outcome;
    world_.node(1).Write(std::move(command), [&](Outcome result) { outcome = std::move(result); });
    ASSERT_TRUE(world_.RunUntil([&] { return outcome.has_value(); }));
    EXPECT_TRUE(outcome->ok());
  }
  std::vector<std::string> Fill(int count) {
    std::vector<std::string> keys;
    pb::Command command;
    for (int i = 0; i < count; ++i) {
      command.mutable_transaction()->add_if_then()->mutable_put()->set_key(
          keys.emplace_back("p/" + std::to_string(1000 + i)));
    }
    Write(std::move(command));
    return keys;
  }
  void DeleteAll() {
    pb::Command command;
    command.mutable_transaction()->add_if_then()->mutable_delete_by_prefix()->set_prefix("p/");
    Write(std::move(command));
  }
  std::shared_ptr<test::CollectingWatcher> Watch(const std::string& begin, const std::string& end) {
    auto reader = test::CollectingWatcher::Request(world_.node(1), world_.loop, {{begin, end}});
    EXPECT_TRUE(world_.RunUntil([&] { return reader->start.has_value(); }));
    return reader;
  }
  void WriteLargeValues(int count) {
    for (int i = 0; i < count; ++i) Write(test::PutCommand("p/large", std::string(10'000, 'x')));
  }
  std::size_t LogEntries() { return test::LogOf(world_.node(1).Export().value()).size(); }

  test::NodeWorld world_;
};

TEST_F(LargeEntries, ReachAWatcherInOrderAtItsOwnPaceAndHoldUpNoWrite) {
  std::vector<std::string> expected = Fill(kKeys);
  const auto reader = Watch("p/", "p0");
  const auto other = Watch("x", "y");
  reader->Allow(25);
  DeleteAll();
  Write(test::PutCommand(expected.emplace_back("p/later"), "v"));
  Write(test::PutCommand("x", "v"));
  world_.loop.RunFor(Duration::Seconds(5));
  EXPECT_EQ(reader->messages.size(), 25U);
  EXPECT_EQ(KeysOf(*other), std::vector<std::string>{"x"});
  reader->Allow(SIZE_MAX);
  ASSERT_TRUE(world_.RunUntil([&] { return !world_.node(1).IsFeedingWatchers(); }));
  EXPECT_EQ(KeysOf(*reader), expected);
  EXPECT_EQ(world_.node(1).status().watches.waiting_bytes, 0U);
}

TEST_F(LargeEntries, WithMoreMessagesThanATurnHoldsAreFedToTheirWatchersToo) {
  const auto reader = Watch("p/", "p0");
  reader->Allow(25);
  const std::vector<std::string> expected = Fill(90);
  const auto late = Watch("p/", "p0");
  EXPECT_LE(reader->messages.size(), 25U);
  reader->Allow(SIZE_MAX);
  ASSERT_TRUE(world_.RunUntil([&] { return !world_.node(1).IsFeedingWatchers(); }));
  EXPECT_EQ(KeysOf(*reader), expected);
  EXPECT_TRUE(late->messages.empty());
}

TEST_F(LargeEntries, ReachEachOfSeveralEqualWatchesWhateverTheirPaces) {
  const std::vector<std::string> expected = Fill(kKeys);
  const std::vector readers = {Watch("p/", "p0"), Watch("p/", "p0"), Watch("p/", "p0")};
  for (const auto& reader : readers) reader->Allow(0);
  DeleteAll();
  Prng prng(1);
  while (world_.node(1).IsFeedingWatchers()) {
    readers[prng.Below(readers.size())]->Allow(prng.Below(30));
    world_.loop.RunFor(Duration::Millis(1));
  }
  for (const auto& reader : readers) EXPECT_EQ(KeysOf(*reader), expected);
}

TEST_F(LargeEntries, EndAStalledWatcherOnlyWhenLaterChangesOverflowItsBuffer) {
  Fill(kKeys);
  const auto reader = Watch("p/", "p0");
  reader->Allow(25);
  DeleteAll();
  world_.loop.RunFor(Duration::Seconds(5));
  EXPECT_FALSE(reader->end);
  WriteLargeValues(1);
  world_.loop.RunFor(Duration::Seconds(2));
  EXPECT_EQ(reader->end, WatchEnd::kTooSlow);
}

TEST_F(LargeEntries, AreKeptInTheLogUpToALimitInBytes) {
  WriteLargeValues(100);
  EXPECT_GE(LogEntries(), 16U);
  EXPECT_LE(LogEntries(), 25U);
}

TEST_F(LargeEntries, ArePurgedFromTheLogBeforeTheDiskIsAlmostFull) {
  WriteLargeValues(18);
  EXPECT_GE(LogEntries(), 18U);
  world_[1].log.free_bytes = world_[1].options.disk_free_low + 1;
  world_.loop.RunFor(Duration::Seconds(2));
  EXPECT_EQ(LogEntries(), 0U);
}

}  // namespace
}  // namespace metasrv::node
