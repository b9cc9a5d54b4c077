// Tests entries that are applied on the apply thread: the event loop keeps running, and no client sees results out of
// order.
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <deque>

#include "sm/read.h"
#include "tests/support/collecting_watcher.h"
#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

using test::NodeWorld;
using test::PutCommand;

// An executor that runs a job only when the test calls DoNext.
class ManualExecutor final : public io::Executor {
 public:
  explicit ManualExecutor(io::EventLoop& loop) : loop_(loop) {}
  void Run(io::Closure work, io::Closure then) override { jobs_.emplace_back(std::move(work), std::move(then)); }
  [[nodiscard]] std::size_t waiting() const { return jobs_.size(); }
  void DoNext() {
    auto [work, then] = std::move(jobs_.front());
    jobs_.pop_front();
    work();
    loop_.Post(std::move(then));
  }

 private:
  io::EventLoop& loop_;
  std::deque<std::pair<io::Closure, io::Closure>> jobs_;
};

class BackgroundApply : public ::testing::Test {
 protected:
  BackgroundApply() {
    world.Add(1).options.single = true;
    world[1].options.apply_aside_bytes = 1000;
    world[1].aside = &executor;
    world.Start(1);
    EXPECT_TRUE(world.RunUntil([&] { return world[1].started.has_value(); }));
  }
  void Write(const std::string& key, const std::string& value) {
    world.node(1).Write(PutCommand(key, value), [this, key](const Outcome& result) {
      answers.push_back(key + (result.ok() ? " applied" : " unknown"));
    });
    world.loop.RunReady();
  }

  NodeWorld world;
  ManualExecutor executor{world.loop};
  std::vector<std::string> answers;
};

TEST_F(BackgroundApply, LaterWritesWaitForALargeWriteAndTheLeadersReadsAndLoopDoNot) {
  Write("large", std::string(2000, 'x'));
  Write("small", "s");
  world.node(1).Read([this](const ReadResult& view) {
    const auto found = sm::GetRecord(*view.state, "small", view.now);
    answers.push_back("read " + (found ? found->data() : "nothing"));
  });
  world.loop.RunFor(Duration::Seconds(1));
  ASSERT_EQ(executor.waiting(), 1);
  EXPECT_EQ(answers, std::vector<std::string>{"read nothing"});
  EXPECT_TRUE(world.node(1).raft().leads()) << "heartbeats and timers went on";
  executor.DoNext();
  world.loop.RunReady();
  EXPECT_EQ(answers, (std::vector<std::string>{"read nothing", "large applied", "small applied"}));
}

TEST_F(BackgroundApply, ASmallWriteBehindALargeOneIsAttributedToTheApplyThread) {
  Write("large", std::string(2000, 'x'));
  std::optional<CommitDelay> delay;
  world.node(1).Write(PutCommand("small", "s"), [&](const Outcome& result) { delay = result.delay; });
  world.loop.RunFor(kSlowCommit);
  executor.DoNext();
  world.loop.RunReady();
  EXPECT_EQ(delay, CommitDelay::kApply);
}

TEST_F(BackgroundApply, NoRecordExpiresWhileAnEntryThatMayRenewItIsUnapplied) {
  for (const auto& [key, ttl_ms] : {std::pair("lapsed", 100U), std::pair("renewed", 200U)}) {
    pb::Command command;
    meta::TxnPutRequest& put = *command.mutable_transaction()->add_if_then()->mutable_put();
    put.set_key(key);
    put.set_value("old");
    put.set_ttl_ms(ttl_ms);
    world.node(1).Write(std::move(command), [](const Outcome& result) { EXPECT_TRUE(result.ok()); });
    world.loop.RunReady();
  }
  Write("large", std::string(2000, 'x'));
  Write("renewed", "new");
  world.loop.RunFor(Duration::Seconds(1));
  EXPECT_EQ(world.Get(1, "renewed"), "old");
  executor.DoNext();
  world.loop.RunReady();
  EXPECT_EQ(world.Get(1, "renewed"), "new");
  EXPECT_EQ(world.Get(1, "lapsed"), world.Get(1, "absent"));
}

TEST(AHungApply, EndsTheWatchesOfItsNodeAlthoughReadsOfOtherKeysSucceed) {
  NodeWorld world;
  ManualExecutor executor(world.loop);
  world.GrowTo(3);
  world.Crash(3);
  world[3].options.apply_aside_bytes = 1000;
  world[3].aside = &executor;
  world.Start(3);
  world.loop.RunFor(Duration::Seconds(2));
  const auto watcher = test::CollectingWatcher::Request(world.node(3), world.loop, {{"large", "larger"}});
  world.loop.RunFor(Duration::Seconds(1));
  ASSERT_TRUE(world.Put(1, "large", std::string(2000, 'x')).ok());
  world.loop.RunFor(Duration::Seconds(60));
  EXPECT_EQ(watcher->end, WatchEnd::kBehind);
}

TEST(AFollowersEarlyView, NamesThePendingKeysAndItsFullViewHasNoLaterWrite) {
  NodeWorld world;
  ManualExecutor executor(world.loop);
  world.GrowTo(1);
  world.Add(2).options.join = {world[1].endpoint};
  world[2].options.apply_aside_bytes = 1000;
  world[2].aside = &executor;
  world.Start(2);
  ASSERT_TRUE(world.RunUntil([&] { return world[2].started.has_value(); }));
  ASSERT_TRUE(world.Put(1, "large", std::string(2000, 'x')).ok());
  ASSERT_TRUE(world.Put(1, "small", "before").ok());
  std::vector<ReadResult> views;
  const auto keep = [&](ReadResult view) { views.push_back(std::move(view)); };
  world.node(2).ReadEarly(keep);
  ASSERT_TRUE(world.RunUntil([&] { return !views.empty(); }));
  const std::shared_ptr<const Lag> lag = views[0].lag;
  ASSERT_NE(lag, nullptr);
  EXPECT_TRUE(lag->MayWrite("large") && lag->MayWrite("small") && lag->MayWriteUnder("sm"));
  EXPECT_FALSE(lag->MayWrite("sm") || lag->MayWriteUnder("other"));
  ASSERT_TRUE(world.Put(1, "small", "after").ok());
  world.loop.RunFor(Duration::Millis(100));
  executor.DoNext();
  world.loop.RunReady();
  ASSERT_EQ(world.Get(2, "small"), "after");
  world.node(2).AwaitFullView(views[0], Redirect::kPossible, keep);
  ASSERT_EQ(views.size(), 2);
  EXPECT_EQ(sm::GetRecord(*views[1].state, "small", views[1].now).value().data(), "before");
}

Outcome WriteText(NodeWorld& world, std::uint64_t via, const std::string& text) {
  pb::Command command;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &command));
  std::optional<Outcome> outcome;
  world.node(via).Write(std::move(command), [&](Outcome result) { outcome = std::move(result); });
  EXPECT_TRUE(world.RunUntil([&] { return outcome.has_value(); }));
  return outcome.value_or(Outcome());
}

// Node 2 follows node 1, and applies nothing after Stall until the test lets it.
class ALaggingFollower : public ::testing::Test {
 protected:
  static constexpr const char* kSwitchOn = "set_feature { feature: 'cascade_key' enable: true }";
  static constexpr const char* kBind = R"(transaction {
      if_then { put { key: 'owner' } }
      if_then { enable_cascade { owner { key: 'owner' } } }
      if_then { put_cascade_key { target { key: 'target' } owner { key: 'owner' } } } })";

  ALaggingFollower() {
    world_.GrowTo(1);
    world_.Add(2).options.join = {world_[1].endpoint};
    world_[2].options.apply_aside_bytes = 1000;
    world_[2].aside = &executor_;
    world_.Start(2);
    EXPECT_TRUE(world_.RunUntil([&] { return world_[2].started.has_value(); }));
  }
  void Stall() { ASSERT_TRUE(world_.Put(1, "large", std::string(2000, 'x')).ok()); }
  void CatchUp() {
    world_.loop.RunFor(Duration::Millis(100));
    while (executor_.waiting() > 0) {
      executor_.DoNext();
      world_.loop.RunFor(Duration::Millis(10));
    }
  }

  NodeWorld world_;
  ManualExecutor executor_{world_.loop};
};

TEST_F(ALaggingFollower, DoesNotShowATargetWhoseOwnerAMissingEntryDeletes) {
  ASSERT_TRUE(WriteText(world_, 1, kSwitchOn).ok());
  ASSERT_TRUE(WriteText(world_, 1, kBind).ok());
  ASSERT_EQ(world_.Get(2, "target"), "");
  Stall();
  ASSERT_TRUE(WriteText(world_, 1, "transaction { if_then { delete { key: 'owner' } } }").ok());
  std::optional<ReadResult> view;
  world_.node(2).ReadEarly([&](ReadResult result) { view = std::move(result); });
  CatchUp();
  ASSERT_TRUE(view && view->status == ReadStatus::kReady);
  EXPECT_FALSE(sm::GetRecord(*view->state, "target", view->now));
}

TEST_F(ALaggingFollower, AdmitsACascadeOperationOnceTheSwitchIsAcknowledged) {
  EXPECT_EQ(WriteText(world_, 2, kBind).reply.error(), pb::FORWARD_FEATURE_OFF);
  Stall();
  ASSERT_TRUE(WriteText(world_, 1, kSwitchOn).ok());
  pb::Command command;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(kBind, &command));
  std::optional<Outcome> outcome;
  world_.node(2).Write(std::move(command), [&](Outcome result) { outcome = std::move(result); });
  CatchUp();
  EXPECT_TRUE(outcome && outcome->ok());
}

TEST_F(ALaggingFollower, GetsTheLeadersRefusalOnceTheSwitchIsOffAgain) {
  ASSERT_TRUE(WriteText(world_, 1, kSwitchOn).ok());
  ASSERT_TRUE(WriteText(world_, 2, kBind).ok());
  Stall();
  ASSERT_TRUE(WriteText(world_, 1, "set_feature { feature: 'cascade_key' }").ok());
  EXPECT_EQ(WriteText(world_, 2, kBind).reply.error(), pb::FORWARD_FEATURE_OFF);
}

TEST(AFollowersEarlyView, OfAStreamThatHasBegunDoesNotContinueOnALaterSnapshot) {
  NodeWorld world;
  ManualExecutor executor(world.loop);
  for (std::uint64_t id = 1; id <= 3; ++id) {
    NodeOptions& options = world.Add(id).options;
    options.single = id == 1;
    if (id != 1) options.join = {world[1].endpoint};
    options.snapshot_logs_since_last = 50;
    options.max_applied_log_to_keep = options.keep_for_peers_bytes = 0;
    options.apply_aside_bytes = 1000;
    if (id == 3) world[id].aside = &executor;
    world.Start(id);
    ASSERT_TRUE(world.RunUntil([&] { return world[id].started.has_value(); }));
  }
  ASSERT_TRUE(world.Put(1, "large", std::string(2000, 'x')).ok());
  std::vector<ReadResult> views;
  const auto keep = [&](ReadResult view) { views.push_back(std::move(view)); };
  world.node(3).ReadEarly(keep);
  ASSERT_TRUE(world.RunUntil([&] { return !views.empty(); }));
  ASSERT_NE(views[0].lag, nullptr);
  world.node(3).AwaitFullView(views[0], Redirect::kTooLate, keep);
  world.network.cut_off.insert(world[3].endpoint);
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(world.Put(1, "later", "value").ok());
  world.loop.RunFor(Duration::Seconds(2));
  world.network.cut_off.clear();
  ASSERT_TRUE(world.RunUntil([&] { return views.size() == 2; }));
  EXPECT_EQ(world.Get(3, "later"), "value");
  EXPECT_EQ(views[1].status, ReadStatus::kNoLeader);
}

TEST_F(BackgroundApply, AStopAnswersPendingWritesAndIgnoresTheRunningJob) {
  Write("large", std::string(2000, 'x'));
  world.node(1).Stop();
  EXPECT_EQ(answers, (std::vector<std::string>{"large unknown"}));
  executor.DoNext();
  world.loop.RunReady();
  EXPECT_EQ(answers.size(), 1);
}

}  // namespace
}  // namespace metasrv::node
