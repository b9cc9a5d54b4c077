// Tests what a node answers, and which services it keeps, while disks stall.
#include <gtest/gtest.h>

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "tests/support/collecting_watcher.h"
#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

// A state whose row tables are full, and whose flushes do not end, while `is_stalled` is set.
class StallingStore final : public sm::MemStore {
 public:
  [[nodiscard]] bool IsBacklogged() const override { return is_stalled; }
  void Flush(std::move_only_function<void(bool)> done) override {
    if (!is_stalled) return done(true);
    held_.push_back(std::move(done));
  }
  void Resume() {
    is_stalled = false;
    for (auto& done : std::exchange(held_, {})) done(true);
  }

  bool is_stalled = false;

 private:
  std::vector<std::move_only_function<void(bool)>> held_;
};

class Stalls : public ::testing::Test {
 protected:
  // Forms a cluster whose node `stalling` has `store_` as its state.
  void Form(std::uint64_t size, std::uint64_t stalling = 1) {
    for (std::uint64_t id = 1; id <= size; ++id) {
      test::Machine& machine = world_.Add(id);
      machine.options.single = id == 1;
      if (id > 1) machine.options.join = {world_[1].endpoint};
      if (id == stalling) machine.store = &store_;
      world_.Start(id);
      ASSERT_TRUE(world_.RunUntil([&] { return machine.started.has_value(); }));
    }
    ASSERT_TRUE(world_.Put(1, "k", "old").ok());
    world_.loop.RunFor(Duration::Seconds(2));
  }
  void BeginWrite(std::uint64_t via, pb::Command command, std::optional<Outcome>& outcome) {
    world_.node(via).Write(std::move(command), [&outcome](Outcome result) { outcome = std::move(result); });
  }
  // Returns how a client's read at `via` ends, and after how long.
  std::pair<ReadStatus, Duration> TimeRead(std::uint64_t via) {
    const Instant began = world_.loop.Now();
    std::optional<ReadStatus> status;
    Node& node = world_.node(via);
    const auto keep = [&status](const ReadResult& view) { status = view.status; };
    node.ReadEarly([&](const ReadResult& view) {
      if (view.lag) return node.AwaitFullView(view, Redirect::kPossible, keep);
      keep(view);
    });
    EXPECT_TRUE(world_.RunUntil([&] { return status.has_value(); }));
    return {status.value(), world_.loop.Now() - began};
  }

  StallingStore store_;
  std::optional<Outcome> first_;
  std::optional<Outcome> second_;
  test::NodeWorld world_;
};

TEST_F(Stalls, ACommittedWriteThatNeedsTheDiskIsUnknownBeforeDatabendsShortestTimeout) {
  Form(3);
  store_.is_stalled = true;
  pb::Command named = test::PutCommand("named", "v");
  named.set_request_id("one");
  BeginWrite(2, test::PutCommand("k", "new"), first_);
  BeginWrite(2, named, second_);
  world_.loop.RunFor(Duration::Seconds(3));
  EXPECT_EQ(first_.value().reply.error(), pb::FORWARD_UNKNOWN);
  EXPECT_FALSE(second_) << "a write with a request id may be resent, so it waits";
  store_.Resume();
  world_.loop.RunFor(Duration::Seconds(1));
  EXPECT_TRUE(second_.value().ok());
  EXPECT_EQ(world_.Get(2, "k"), "new");
}

TEST_F(Stalls, ALeaderWithoutASuccessorKeepsItsReadsAndWatches) {
  Form(3);
  const auto watch = test::CollectingWatcher::Request(world_.node(3), world_.loop, {{"k", "l"}});
  world_[1].log.hold = world_[2].log.hold = true;
  BeginWrite(1, test::PutCommand("k", "new"), first_);
  world_.loop.RunFor(Duration::Seconds(100));
  for (const std::uint64_t id : {1, 2, 3}) EXPECT_EQ(world_.Get(id, "k"), "old");
  EXPECT_FALSE(watch->end);
  EXPECT_EQ(world_.Put(3, "k", "refused").reply.error(), pb::FORWARD_BUSY);
}

TEST_F(Stalls, AStalledLeaderMakesWayAsSoonAsASuccessorIsPossible) {
  Form(3);
  world_[1].log.hold = world_[2].log.hold = true;
  BeginWrite(1, test::PutCommand("k", "new"), first_);
  world_.loop.RunFor(Duration::Seconds(20));
  ASSERT_TRUE(world_.node(1).raft().leads());
  world_[2].log.Release();
  world_.loop.RunFor(Duration::Seconds(5));
  EXPECT_FALSE(world_.node(1).raft().leads());
  EXPECT_TRUE(world_.Put(3, "k", "newest").ok());
  world_.loop.RunFor(Duration::Seconds(60));
  EXPECT_EQ(world_[1].exit.value().reason, ExitReason::kDiskStalled);
}

TEST_F(Stalls, AFollowerThatCannotApplySendsItsClientToTheLeaderAfterASecond) {
  Form(3, 3);
  store_.is_stalled = true;
  ASSERT_TRUE(world_.Put(1, "k", "new").ok());
  const auto [status, took] = TimeRead(3);
  EXPECT_EQ(status, ReadStatus::kBehind);
  EXPECT_LE(took, Duration::Millis(1300));
}

TEST_F(Stalls, ANodeThatIsCutOffForLongHoldsAReadOnlyForASecond) {
  Form(3);
  world_.network.cut_off = {world_[3].endpoint};
  world_.loop.RunFor(Duration::Seconds(5));
  const auto [status, took] = TimeRead(3);
  EXPECT_EQ(status, ReadStatus::kNoLeader);
  EXPECT_LE(took, Duration::Millis(1300));
}

TEST_F(Stalls, AReadWaitsOutAnElection) {
  Form(3);
  world_.Crash(1);
  EXPECT_EQ(TimeRead(3).first, ReadStatus::kReady);
}

}  // namespace
}  // namespace metasrv::node
