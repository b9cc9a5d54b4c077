#include "node/requests/waiting.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/support/node_world.h"

namespace metasrv::node {
namespace {

using Names = std::vector<std::string>;

class WaitingTest : public testing::Test {
 protected:
  Instant In(std::int64_t millis) { return world_.loop.Now() + Duration::Millis(millis); }
  void RunFor(std::int64_t millis) { world_.loop.RunFor(Duration::Millis(millis)); }

  test::NodeWorld world_;
  test::Machine& machine_ = world_.Add(1);
  Context context_{NodeOptions(),
                   {world_.loop,
                    world_.loop,
                    *machine_.transport,
                    machine_.log,
                    machine_.state,
                    machine_.trace,
                    machine_.on_loop,
                    machine_.on_loop,
                    machine_.on_loop,
                    0,
                    {}},
                   {}};
  Names due_;
  Waiting<int, std::string> waiting_{context_, [this](std::string name) { due_.push_back(std::move(name)); }};
};

TEST_F(WaitingTest, ARequestIsReturnedOnlyOnce) {
  waiting_.Add(1, "a", In(10));
  EXPECT_EQ(waiting_.Take(1), "a");
  EXPECT_EQ(waiting_.Take(1), std::nullopt);
  RunFor(20);
  EXPECT_EQ(due_, Names());
}

TEST_F(WaitingTest, RequestsAreDueAtTheirTimesAndTogetherInTheOrderOfKeys) {
  waiting_.Add(3, "late", In(30));
  waiting_.Add(2, "second", In(10));
  waiting_.Add(1, "first", In(10));
  waiting_.Add(4, "never", Instant::Never());
  RunFor(9);
  EXPECT_EQ(due_, Names());
  RunFor(1);
  EXPECT_EQ(due_, (Names{"first", "second"}));
  RunFor(20);
  EXPECT_EQ(due_, (Names{"first", "second", "late"}));
  RunFor(100'000);
  EXPECT_EQ(waiting_.Drain(), Names{"never"});
}

TEST_F(WaitingTest, CapDeadlinesAdvancesADeadlineAndNeverPostponesOne) {
  waiting_.Add(1, "chosen", In(100));
  waiting_.Add(2, "soon", In(5));
  waiting_.Add(3, "other", In(100));
  waiting_.CapDeadlines(In(10), [](int key, const std::string&) { return key != 3; });
  RunFor(5);
  EXPECT_EQ(due_, Names{"soon"});
  RunFor(5);
  EXPECT_EQ(due_, (Names{"soon", "chosen"}));
}

TEST_F(WaitingTest, RequestsThatBecomeDueWithinThePauseExpireTogether) {
  Waiting<int, std::string> waiting(
      context_, [this](std::string name) { due_.push_back(std::move(name)); }, Duration::Millis(50));
  for (const int millis : {10, 20, 40}) waiting.Add(millis, std::to_string(millis), In(millis));
  RunFor(59);
  EXPECT_EQ(due_, Names{"10"});
  RunFor(1);
  EXPECT_EQ(due_, (Names{"10", "20", "40"}));
}

TEST_F(WaitingTest, TakeUpToReturnsRequestsInKeyOrder) {
  for (const int key : {5, 3, 4}) waiting_.Add(key, std::to_string(key), Instant::Never());
  EXPECT_EQ(waiting_.TakeUpTo(4), std::pair(3, std::string("3")));
  EXPECT_EQ(waiting_.TakeUpTo(4), std::pair(4, std::string("4")));
  EXPECT_EQ(waiting_.TakeUpTo(4), std::nullopt);
  EXPECT_TRUE(waiting_.contains(5));
}

TEST_F(WaitingTest, TheExpiryCallbackMayAddARequest) {
  Waiting<int, std::string> waiting(context_, [&](const std::string& name) {
    due_.push_back(name);
    if (due_.size() < 3) waiting.Add(1, name + "+", In(10));
  });
  waiting.Add(1, "a", In(10));
  RunFor(30);
  EXPECT_EQ(due_, (Names{"a", "a+", "a++"}));
}

}  // namespace
}  // namespace metasrv::node
