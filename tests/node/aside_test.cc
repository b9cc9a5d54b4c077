// Entries that are applied beside the loop: the node goes on, and nobody sees anything out of order.
#include <gtest/gtest.h>

#include <deque>

#include "sm/read.h"
#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

using test::NodeWorld;
using test::PutCommand;

// Does its work when it is told to.
class HeldAside final : public io::Aside {
 public:
  explicit HeldAside(io::EventLoop& loop) : loop_(loop) {}
  void Run(io::Task work, io::Task then) override { jobs_.emplace_back(std::move(work), std::move(then)); }
  [[nodiscard]] std::size_t waiting() const { return jobs_.size(); }
  void DoNext() {
    auto [work, then] = std::move(jobs_.front());
    jobs_.pop_front();
    work();
    loop_.Post(std::move(then));
  }

 private:
  io::EventLoop& loop_;
  std::deque<std::pair<io::Task, io::Task>> jobs_;
};

class AppliedAside : public ::testing::Test {
 protected:
  AppliedAside() {
    world.Add(1).options.single = true;
    world[1].options.apply_aside_bytes = 1000;
    world[1].aside = &aside;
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
  HeldAside aside{world.loop};
  std::vector<std::string> answers;
};

TEST_F(AppliedAside, LaterWritesAndReadsWaitForALargeWriteAndTheLoopDoesNot) {
  Write("large", std::string(2000, 'x'));
  Write("small", "s");
  world.node(1).Read([this](const ReadResult& view) {
    const auto found = sm::GetRecord(*view.state, "small", view.now);
    answers.push_back("read " + (found ? found->data() : "nothing"));
  });
  world.loop.RunFor(Duration::Seconds(1));
  ASSERT_EQ(aside.waiting(), 1);
  EXPECT_TRUE(answers.empty());
  EXPECT_TRUE(world.node(1).raft().leads()) << "heartbeats and timers went on";
  aside.DoNext();
  world.loop.RunReady();
  EXPECT_EQ(answers, (std::vector<std::string>{"large applied", "small applied", "read s"}));
}

TEST_F(AppliedAside, AnEarlyViewNamesThePendingKeysAndItsFullViewHasNoLaterWrite) {
  Write("large", std::string(2000, 'x'));
  Write("small", "before");
  std::vector<ReadResult> views;
  const auto keep = [&](ReadResult view) { views.push_back(std::move(view)); };
  world.node(1).ReadEarly(keep);
  world.loop.RunReady();
  ASSERT_EQ(views.size(), 1);
  const std::shared_ptr<const Lag> lag = views[0].lag;
  EXPECT_TRUE(lag->MayWrite("large") && lag->MayWrite("small") && lag->MayWriteUnder("sm"));
  EXPECT_FALSE(lag->MayWrite("sm") || lag->MayWriteUnder("other"));
  Write("small", "after");
  aside.DoNext();
  world.loop.RunReady();
  ASSERT_EQ(answers.size(), 3);
  world.node(1).AwaitFullView(views[0], keep);
  ASSERT_EQ(views.size(), 2);
  EXPECT_EQ(sm::GetRecord(*views[1].state, "small", views[1].now).value().data(), "before");
}

TEST_F(AppliedAside, AStopAnswersWhoWaitsAndForgetsTheWork) {
  Write("large", std::string(2000, 'x'));
  world.node(1).Stop();
  EXPECT_EQ(answers, (std::vector<std::string>{"large unknown"}));
  aside.DoNext();
  world.loop.RunReady();
  EXPECT_EQ(answers.size(), 1);
}

}  // namespace
}  // namespace metasrv::node
