// What watchers of a node are told (grpc-api.md §7, kv-semantics.md §11 and the worked examples 137 to 147).
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/watch/watch_flush.h"
#include "sm/read.h"
#include "tests/support/collecting_watcher.h"
#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

using test::NodeWorld;

constexpr std::uint64_t kT0 = 1'700'001'000'000;  // later than anything before

std::string Side(bool present, const meta::SeqV& record) {
  return present ? "#" + std::to_string(record.seq()) + "=" + record.data() : "-";
}

std::string Text(const meta::WatchResponse& response) {
  if (!response.has_event()) return response.is_initialization() ? "?" : "marker";
  const meta::Event& event = response.event();
  return (response.is_initialization() ? "init " : "") + event.key() + ": " + Side(event.has_prev(), event.prev()) +
         " -> " + Side(event.has_current(), event.current());
}

using Collector = test::CollectingWatcher;
using Texts = std::vector<std::string>;

Texts Seen(const std::shared_ptr<Collector>& watch) {
  Texts texts;
  for (const meta::WatchResponse& message : watch->messages) texts.push_back(Text(message));
  return texts;
}

class WatchTest : public testing::Test {
 protected:
  void Start(std::uint64_t size = 1) { world_.GrowTo(size); }
  void StartWith(const WatchLimits& limits) {
    auto& machine = world_.Add(1);
    machine.options.single = true;
    machine.options.watch = limits;
    world_.Start(1);
    world_.AwaitLeader();
  }

  static meta::WatchRequest Range(const std::string& key, const std::string& key_end,
                                  meta::WatchRequest::FilterType filter = meta::WatchRequest::ALL) {
    meta::WatchRequest request;
    request.set_key(key);
    request.set_key_end(key_end);
    request.set_filter_type(filter);
    return request;
  }
  static meta::WatchRequest Key(const std::string& key,
                                meta::WatchRequest::FilterType filter = meta::WatchRequest::ALL) {
    meta::WatchRequest request;
    request.set_key(key);
    request.set_filter_type(filter);
    return request;
  }

  std::shared_ptr<Collector> Watch(const meta::WatchRequest& request, std::uint64_t node = 1) {
    auto collector = Collector::Request(world_.node(node), world_.loop, ToWatchSpec(request));
    EXPECT_TRUE(world_.RunUntil([&] { return collector->start.has_value(); }));
    return collector;
  }
  // None: the watch begins.
  std::optional<WatchRefusal> RefusalAt(std::uint64_t node) {
    std::optional<std::expected<WatchStart, WatchRefusal>> result;
    world_.node(node).Watch(ToWatchSpec(Key("a")), std::make_shared<Collector>(world_.node(node), world_.loop),
                            [&](auto started) { result = std::move(started); });
    EXPECT_TRUE(world_.RunUntil([&] { return result.has_value(); }));
    return result.value() ? std::nullopt : std::optional(result->error());
  }
  static Texts Flush(const Collector& collector, const meta::WatchRequest& request) {
    WatchFlush flush(collector.start->state, ToWatchSpec(request).range);
    Texts texts;
    while (const auto record = flush.Next()) {
      meta::WatchResponse response;
      response.set_is_initialization(true);
      response.mutable_event()->mutable_key()->assign(record->key);
      EXPECT_TRUE(response.mutable_event()->mutable_current()->ParseFromString(std::string(record->value)));
      texts.push_back(Text(response));
    }
    texts.push_back(Text({}));
    return texts;
  }

  Outcome Do(pb::Command command, std::uint64_t via = 1) {
    std::optional<Outcome> answer;
    world_.loop.Post(
        [&] { world_.node(via).Write(std::move(command), [&](Outcome result) { answer = std::move(result); }); });
    EXPECT_TRUE(world_.RunUntil([&] { return answer.has_value(); }));
    EXPECT_TRUE(answer->ok());
    world_.loop.RunFor(Duration());
    return *answer;
  }
  void Put(const std::string& key, const std::string& value, std::optional<std::uint64_t> expire_at_ms = {}) {
    pb::Command command;
    auto& put = *command.mutable_transaction()->add_if_then()->mutable_put();
    put.set_key(key);
    put.set_value(value);
    if (expire_at_ms) put.set_expire_at(*expire_at_ms);
    Do(std::move(command));
  }
  void Delete(const std::string& key) {
    pb::Command command;
    command.mutable_transaction()->add_if_then()->mutable_delete_()->set_key(key);
    Do(std::move(command));
  }
  void Touch() {
    pb::Command command;
    command.mutable_transaction();
    Do(std::move(command));
  }

  NodeWorld world_;
};

TEST_F(WatchTest, AWatchOfOneKeyGetsItsChangesOnly) {
  Start();
  const auto watch = Watch(Key("a"));
  Put("a", "1");
  Put("aa", "2");
  Put("a", "1");  // the same bytes are a change
  EXPECT_EQ(Seen(watch), (Texts{"a: - -> #1=1", "a: #1=1 -> #3=1"}));
}

TEST_F(WatchTest, TheEndOfARangeIsExclusive) {
  Start();
  const auto watch = Watch(Range("a", "z"));
  Put("a", "a");
  Put("z", "z");
  Put("b", "b");
  Put("b", "new");
  Delete("b");
  EXPECT_EQ(Seen(watch), (Texts{"a: - -> #1=a", "b: - -> #3=b", "b: #3=b -> #4=new", "b: #4=new -> -"}));
}

TEST_F(WatchTest, FiltersTellUpdatesFromDeletions) {
  Start();
  const auto deletions = Watch(Key("1", meta::WatchRequest::DELETE));
  const auto updates = Watch(Key("1", meta::WatchRequest::UPDATE));
  const auto unknown = Watch(Key("1", static_cast<meta::WatchRequest::FilterType>(77)));
  Put("1", "old");
  Delete("1");
  Put("1", "new");
  EXPECT_EQ(Seen(deletions), (Texts{"1: #1=old -> -"}));
  EXPECT_EQ(Seen(updates), (Texts{"1: - -> #1=old", "1: - -> #2=new"}));
  EXPECT_EQ(Seen(unknown).size(), 3U);
}

TEST_F(WatchTest, WhatChangesNothingIsNoEvent) {
  Start();
  Put("a", "1");
  const auto watch = Watch(Range("", "~"));
  Delete("absent");
  Touch();
  Put("b", "expired on arrival", 1'600'000'000'000);
  pb::Command mismatch;
  auto& upsert = *mismatch.mutable_upsert_kv();
  upsert.set_key("a");
  upsert.mutable_seq()->set_exact(99);
  upsert.mutable_value()->set_update("2");
  Do(mismatch);
  EXPECT_EQ(Seen(watch), Texts());
}

TEST_F(WatchTest, TheFlushHasEverythingThatWasThereWhateverTheFilter) {
  Start();
  Put("a", "1");
  Put("b", "2");
  Put("z", "3");
  const auto request = Range("a", "e", meta::WatchRequest::DELETE);
  const auto watch = Watch(request);
  Put("a", "x");
  Delete("b");
  EXPECT_EQ(Flush(*watch, request), (Texts{"init a: - -> #1=1", "init b: - -> #2=2", "marker"}));
  EXPECT_EQ(Seen(watch), (Texts{"b: #2=2 -> -"}));
}

TEST_F(WatchTest, TheFlushOfAnEmptyRangeIsItsMarker) {
  Start();
  Put("a", "1");
  const auto request = Range("x", "y");
  EXPECT_EQ(Flush(*Watch(request), request), (Texts{"marker"}));
}

TEST_F(WatchTest, ExpiredRecordsAreFlushedAndDeletedByTheNextEntry) {
  Start();
  world_.loop.SetWall(kT0);
  Put("a", "1", kT0 + 10);
  world_.loop.SetWall(kT0 + 20'000);
  const auto request = Range("a", "e");
  const auto watch = Watch(request);
  EXPECT_EQ(Flush(*watch, request), (Texts{"init a: - -> #1=1", "marker"}));
  Touch();
  EXPECT_EQ(Seen(watch), (Texts{"a: #1=1 -> -"}));
}

TEST_F(WatchTest, ExpiryComesBeforeTheChangesOfTheEntryAndEachDeletedKeyOnce) {
  Start();
  world_.loop.SetWall(kT0);
  Put("w_b1", "1", kT0 + 30);
  Put("w_b2", "2", kT0 + 10);
  Put("w_b3a", "3", kT0 + 20);
  Put("w_b3b", "4");
  world_.loop.SetWall(kT0 + 60'000);
  const auto watch = Watch(Range("w_", "w`"));
  pb::Command command;
  auto& txn = *command.mutable_transaction();
  auto& put = *txn.add_if_then()->mutable_put();
  put.set_key("w_b1");
  put.set_value("o");
  txn.add_if_then()->mutable_delete_()->set_key("w_b2");
  txn.add_if_then()->mutable_delete_by_prefix()->set_prefix("w_b3");
  Do(command);
  EXPECT_EQ(Seen(watch),
            (Texts{"w_b2: #2=2 -> -", "w_b3a: #3=3 -> -", "w_b1: #1=1 -> -", "w_b1: - -> #5=o", "w_b3b: #4=4 -> -"}));
}

TEST_F(WatchTest, EveryNodeTellsItsWatchers) {
  Start(3);
  std::vector<std::shared_ptr<Collector>> watches;
  for (const std::uint64_t node : {1, 2, 3}) watches.push_back(Watch(Key("a"), node));
  Put("a", "1");
  EXPECT_TRUE(world_.RunUntil([&] {
    return std::ranges::all_of(watches, [](const auto& watch) { return Seen(watch) == Texts{"a: - -> #1=1"}; });
  }));
}

TEST_F(WatchTest, AnEventComesAfterItsChangeIsReadable) {
  Start();
  const auto watch = Watch(Key("a"));
  world_.node(1).Write(test::PutCommand("a", "1"), [](const Outcome&) {});
  ASSERT_TRUE(world_.RunUntil([&] { return !watch->messages.empty(); }));
  EXPECT_TRUE(sm::GetRecord(*world_.node(1).LocalState().value(), "a", WallMillis(0)));
}

TEST_F(WatchTest, AWatchBeginsWithEveryAcknowledgedWriteOnALaggingFollower) {
  Start(3);
  world_[3].log.latency = Duration::Millis(300);
  world_.Put(1, "a", "1");
  EXPECT_EQ(Flush(*Watch(Key("a"), 3), Key("a")), (Texts{"init a: - -> #1=1", "marker"}));
}

TEST_F(WatchTest, AFollowerWithAFullDiskEndsItsWatchesOnlyWhenItMissesAWrite) {
  Start(3);
  const auto watch = Watch(Key("a"), 3);
  world_[3].log.free_bytes = 1;
  world_.loop.RunFor(Duration::Seconds(60));
  EXPECT_FALSE(watch->end);
  world_.Put(1, "a", "1");
  world_.loop.RunFor(Duration::Seconds(2));
  EXPECT_EQ(watch->end, WatchEnd::kBehind);
  const Instant asked = world_.loop.Now();
  EXPECT_EQ(RefusalAt(3), WatchRefusal::kBehind);
  EXPECT_LT(world_.loop.Now() - asked, Duration::Millis(500));
}

TEST_F(WatchTest, AWatchGetsItsChangesWhileTheDiskOfItsNodeStalls) {
  Start(3);
  const auto watch = Watch(Key("a"), 3);
  world_[3].log.hold = true;
  for (std::size_t writes = 1; writes <= 30; ++writes) {
    world_.Put(1, "a", "1");
    world_.loop.RunFor(Duration::Seconds(1));
    ASSERT_EQ(Seen(watch).size(), writes);
  }
  EXPECT_FALSE(watch->end);
}

TEST_F(WatchTest, OneThatCannotKeepUpIsEndedAndNobodyElseNotices) {
  WatchLimits limits;
  limits.buffer_bytes = 1000;
  StartWith(limits);
  const auto slow = Watch(Key("a"));
  slow->Allow(0);
  const auto quick = Watch(Key("a"));
  for (int i = 0; i < 19; ++i) Put("a", std::string(100, 'x'));
  EXPECT_FALSE(slow->end) << "it may read them yet";
  world_.loop.RunFor(Duration::Seconds(2));
  Put("a", "x");
  EXPECT_EQ(slow->end, WatchEnd::kTooSlow);
  EXPECT_EQ(world_.node(1).status().watches.waiting_bytes, 0U);
  EXPECT_EQ(Seen(quick).size(), 20U);
  EXPECT_FALSE(quick->end);
  EXPECT_EQ(world_.node(1).status().watches.open, 1U);
  EXPECT_EQ(world_.node(1).status().watches.ended_too_slow, 1U);
}

TEST_F(WatchTest, AMessageLargerThanTheBufferIsNoReasonToEnd) {
  WatchLimits limits;
  limits.buffer_bytes = 10;
  StartWith(limits);
  const auto watch = Watch(Key("a"));
  Put("a", std::string(1000, 'x'));
  EXPECT_EQ(Seen(watch).size(), 1U);
}

TEST_F(WatchTest, WhenAllTogetherHoldTooMuchTheOneWithTheMostIsEnded) {
  WatchLimits limits;
  limits.memory_bytes = 5000;
  StartWith(limits);
  const auto large = Watch(Range("a", "c"));
  const auto small = Watch(Key("b"));
  large->Allow(0);
  small->Allow(0);
  Put("b", "small");
  for (int i = 0; i < 5; ++i) Put("a", std::string(1000, 'x'));
  EXPECT_EQ(large->end, WatchEnd::kNoMemory);
  EXPECT_FALSE(small->end);
  small->Allow(2);
  world_.loop.RunFor(Duration());
  EXPECT_EQ(Seen(small), (Texts{"b: - -> #1=small"}));
  EXPECT_EQ(world_.node(1).status().watches.waiting_bytes, 0U);
}

TEST_F(WatchTest, APausedWatchIsNotEndedForTheChangesOfOtherRanges) {
  StartWith({.buffer_bytes = 1000, .memory_bytes = 5000});
  const auto paused = Watch(Key("a"));
  const auto busy = Watch(Key("b"));
  paused->Allow(0);
  for (int i = 0; i < 100; ++i) {
    Put(i % 50 == 0 ? "a" : "b", std::string(200, 'x'));
    world_.loop.RunFor(Duration::Millis(100));
    ASSERT_LT(world_.node(1).status().watches.waiting_bytes, 5000U);
  }
  paused->Allow(SIZE_MAX);
  world_.loop.RunFor(Duration());
  EXPECT_FALSE(paused->end);
  EXPECT_EQ(paused->messages.size(), 2U);
  EXPECT_EQ(busy->messages.size(), 98U);
}

TEST_F(WatchTest, AChangeTakesTheSameMemoryForAnyNumberOfPausedWatches) {
  Start();
  std::vector<std::shared_ptr<Collector>> watches;
  std::vector<std::uint64_t> waiting = {0};
  for (const int count : {1, 100}) {
    for (int i = 0; i < count; ++i) watches.emplace_back(Watch(Range("a", "b" + std::to_string(i))))->Allow(0);
    Put("a" + std::to_string(waiting.size()), "value");
    waiting.push_back(world_.node(1).status().watches.waiting_bytes);
  }
  EXPECT_GT(waiting[1], 0U);
  EXPECT_EQ(waiting[2], 2 * waiting[1]);
}

TEST_F(WatchTest, AWatchThatCatchesUpIsNotEndedHoweverFarItLags) {
  StartWith({.buffer_bytes = 100});
  const auto watch = Watch(Key("a"));
  watch->Allow(0);
  for (int i = 0; i < 20; ++i) Put("a", std::string(100, 'x'));
  for (int i = 0; i < 20; ++i) {
    watch->Allow(1);
    world_.loop.RunFor(Duration::Millis(900));
  }
  EXPECT_FALSE(watch->end);
  EXPECT_EQ(watch->messages.size(), 20U);
}

TEST_F(WatchTest, TheNumberOfWatchesHasALimit) {
  WatchLimits limits;
  limits.watches_max = 1;
  StartWith(limits);
  const auto first = Watch(Key("a"));
  EXPECT_EQ(RefusalAt(1), WatchRefusal::kTooMany);
  world_.node(1).Unwatch(first->start->id);
  EXPECT_EQ(RefusalAt(1), std::nullopt);
}

TEST_F(WatchTest, AnOperatorCanSwitchWatchesOff) {
  WatchLimits limits;
  limits.on = false;
  StartWith(limits);
  EXPECT_EQ(RefusalAt(1), WatchRefusal::kOff);
}

TEST_F(WatchTest, ForgottenWatchesAreToldNothing) {
  Start();
  const auto watch = Watch(Key("a"));
  world_.node(1).Unwatch(watch->start->id);
  world_.node(1).Unwatch(watch->start->id);
  Put("a", "1");
  EXPECT_EQ(Seen(watch), Texts());
  EXPECT_FALSE(watch->end);
}

TEST_F(WatchTest, AStopEndsWatchesAndLetsNoneBegin) {
  Start();
  const auto watch = Watch(Key("a"));
  world_.node(1).StopWatches();
  EXPECT_EQ(watch->end, WatchEnd::kStopped);
  EXPECT_EQ(RefusalAt(1), WatchRefusal::kStopped);
}

TEST_F(WatchTest, ANodeThatHasLeftEndsItsWatchesAndLetsNoneBegin) {
  Start(3);
  const auto watch = Watch(Key("a"), 3);
  pb::ForwardRequest leave;
  leave.set_hops(1);
  leave.mutable_leave()->set_node_id(3);
  ASSERT_EQ(world_.Ask(1, leave).error(), pb::FORWARD_OK);
  world_.loop.RunFor(Duration::Seconds(4));
  EXPECT_EQ(watch->end, WatchEnd::kOutOfTouch);
  EXPECT_EQ(RefusalAt(3), WatchRefusal::kOutOfTouch);
}

TEST_F(WatchTest, AWatchOutlivesAChangeOfTheLeaderButNotALongTimeWithoutOne) {
  Start(3);
  const auto watch = Watch(Key("a"), 3);
  world_.Crash(1);
  ASSERT_TRUE(world_.RunUntil([&] { return world_.node(3).leader() && world_.node(3).leader() != NodeId(1); }));
  ASSERT_TRUE(world_.Put(3, "a", "1").ok());
  EXPECT_TRUE(world_.RunUntil([&] { return Seen(watch) == Texts{"a: - -> #1=1"}; }));
  world_.network.cut_off = {world_[3].endpoint};
  world_.loop.RunFor(Duration::Seconds(12));
  EXPECT_FALSE(watch->end);
  world_.loop.RunFor(Duration::Seconds(12));
  EXPECT_EQ(watch->end, WatchEnd::kOutOfTouch);
  world_.network.cut_off.clear();
  ASSERT_TRUE(world_.RunUntil([&] { return world_.node(3).leader().has_value(); }));
  EXPECT_FALSE(Watch(Key("a"), 3)->end);
}

TEST_F(WatchTest, AWatchOutlivesALongSuspensionOfItsProcess) {
  Start(3);
  const auto watch = Watch(Key("a"), 2);
  world_.loop.StandStill(Duration::Seconds(60));
  world_.loop.RunFor(Duration::Seconds(5));
  ASSERT_TRUE(world_.Put(2, "a", "1").ok());
  EXPECT_TRUE(world_.RunUntil([&] { return Seen(watch) == Texts{"a: - -> #1=1"}; }));
}

TEST_F(WatchTest, AnInstalledSnapshotEndsWatchesInsteadOfLeavingAGap) {
  for (std::uint64_t id = 1; id <= 2; ++id) {
    auto& options = world_.Add(id).options;
    options.snapshot_logs_since_last = 20;
    options.max_applied_log_to_keep = 0;
    options.keep_for_peers_bytes = 0;
    options.single = id == 1;
    if (id == 2) options.join = {world_[1].endpoint};
    if (id == 2) options.learner = true;
    world_.Start(id);
    ASSERT_TRUE(world_.RunUntil([&] { return world_[id].started.has_value(); }));
  }
  world_.loop.RunFor(Duration::Seconds(1));
  const auto watch = Watch(Range("a", "z"), 2);
  Put("a", "1");
  ASSERT_TRUE(world_.RunUntil([&] { return Seen(watch).size() == 1; }));
  world_.network.cut_off.insert(world_[2].endpoint);
  for (int i = 0; i < 50; ++i) Put("a", "2");
  world_.loop.RunFor(Duration::Seconds(3));
  for (int i = 0; i < 50; ++i) Put("a", "2");
  ASSERT_GT(world_.node(1).status().raft.purged->index, world_.node(2).status().last_applied->index);
  world_.network.cut_off.clear();
  ASSERT_TRUE(world_.RunUntil([&] { return watch->end.has_value(); }));
  EXPECT_EQ(watch->end, WatchEnd::kStateReplaced);
  EXPECT_EQ(Seen(watch).size(), 1U);
  const auto request = Range("a", "z");
  EXPECT_TRUE(Flush(*Watch(request, 2), request).front().starts_with("init a: "));
}

}  // namespace
}  // namespace metasrv::node
