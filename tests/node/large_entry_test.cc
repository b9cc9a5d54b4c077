// Tests entries that touch more rows than one loop turn or one batch may process, and a log that outgrows its disk.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

// A watcher that records the keys of its events. While `is_stalled` is set, it reports them as an unread backlog.
class Reader final : public Watcher {
 public:
  [[nodiscard]] bool Push(const SharedWatchMessage& message) override {
    meta::WatchResponse response;
    EXPECT_TRUE(response.ParseFromString(message->bytes()));
    keys.push_back(response.event().key());
    if (is_stalled) unread_ += message->cost();
    return true;
  }
  void End(WatchEnd reason) override { end = reason; }
  [[nodiscard]] std::size_t backlog() const override { return is_stalled ? unread_ : 0; }

  std::vector<std::string> keys;
  std::optional<WatchEnd> end;
  bool is_stalled = false;

 private:
  std::size_t unread_ = 0;
};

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
  std::shared_ptr<Reader> Watch(const std::string& begin, const std::string& end) {
    auto reader = std::make_shared<Reader>();
    bool has_begun = false;
    world_.node(1).Watch({{begin, end}}, reader, [&](const auto& started) { has_begun = started.has_value(); });
    EXPECT_TRUE(world_.RunUntil([&] { return has_begun; }));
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
  reader->is_stalled = true;
  DeleteAll();
  Write(test::PutCommand(expected.emplace_back("p/later"), "v"));
  Write(test::PutCommand("x", "v"));
  world_.loop.RunFor(Duration::Seconds(5));
  EXPECT_LT(reader->keys.size(), 30U);
  EXPECT_EQ(other->keys, std::vector<std::string>{"x"});
  reader->is_stalled = false;
  ASSERT_TRUE(world_.RunUntil([&] { return !world_.node(1).IsFeedingWatchers(); }));
  EXPECT_EQ(reader->keys, expected);
  EXPECT_EQ(world_.node(1).status().watches.waiting_bytes, 0U);
}

TEST_F(LargeEntries, WithMoreMessagesThanATurnHoldsAreFedToTheirWatchersToo) {
  const auto reader = Watch("p/", "p0");
  reader->is_stalled = true;
  const std::vector<std::string> expected = Fill(90);
  EXPECT_LT(reader->keys.size(), 50U);
  reader->is_stalled = false;
  ASSERT_TRUE(world_.RunUntil([&] { return !world_.node(1).IsFeedingWatchers(); }));
  EXPECT_EQ(reader->keys, expected);
}

TEST_F(LargeEntries, EndAStalledWatcherOnlyWhenLaterChangesOverflowItsBuffer) {
  Fill(kKeys);
  const auto reader = Watch("p/", "p0");
  reader->is_stalled = true;
  DeleteAll();
  world_.loop.RunFor(Duration::Seconds(5));
  EXPECT_FALSE(reader->end);
  WriteLargeValues(1);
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
