#include "io/task.h"

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "io/await.h"

namespace metasrv::io {
namespace {

// A loop and an executor that run their closures in the order of their arrival, when the test says so.
class ManualLoop final : public EventLoop, public Executor {
 public:
  void Post(Closure closure) override { ready_.push_back(std::move(closure)); }
  TimerId RunAt(Instant /*at*/, Closure closure) override {
    Post(std::move(closure));
    return 1;
  }
  void Cancel(TimerId /*timer*/) override {}
  void Run(Closure work, Closure then) override {
    Post(std::move(work));
    Post(std::move(then));
  }
  void RunAll() {
    for (; !ready_.empty(); ready_.pop_front()) ready_.front()();
  }

 private:
  std::deque<Closure> ready_;
};

class TaskTest : public testing::Test {
 protected:
  Task<int> Double(int number) {
    co_return co_await InBackground(loop_, [number] { return 2 * number; });
  }
  Task<> NoteDouble(int number) { notes_.push_back(std::to_string(co_await Double(number))); }
  Task<> NoteCallback(std::shared_ptr<int> /*held*/) {
    notes_.push_back(co_await AwaitCallback<std::string>(loop_, [this](auto done) { callback_ = done; }));
  }
  Task<> ReplaceItself(std::shared_ptr<int> held) {
    co_await Yield(loop_);
    owner_.Start(NoteDouble(1));
    notes_.push_back("holds " + std::to_string(*held));
    co_await NoteDouble(2);
  }
  Task<> AbortInside() {
    co_await [](ManualLoop& loop) -> Task<> {
      co_await SleepUntil(loop, Instant());
      co_await Abort("no reply");
    }(loop_);
    notes_.emplace_back("went on");
  }
  TaskOwner::Done NoteEnd() {
    return [this](const TaskOutcome& outcome) { notes_.push_back(outcome.error_or("done")); };
  }

  using Notes = std::vector<std::string>;
  ManualLoop loop_;
  Notes notes_;
  std::function<void(std::string)> callback_;
  TaskOwner owner_;
};

TEST_F(TaskTest, ReturnsAResultThroughTheTasksThatAwaitIt) {
  owner_.Start(NoteDouble(21), NoteEnd());
  EXPECT_EQ(notes_, Notes());
  loop_.RunAll();
  EXPECT_EQ(notes_, Notes({"42", "done"}));
}

TEST_F(TaskTest, ContinuesFromTheLoopAndNotInsideTheCallback) {
  owner_.Start(NoteCallback(nullptr));
  callback_("answer");
  EXPECT_EQ(notes_, Notes());
  loop_.RunAll();
  EXPECT_EQ(notes_, Notes({"answer"}));
}

TEST_F(TaskTest, IsDestroyedWithItsOwnerAndIgnoresALateCallback) {
  const auto held = std::make_shared<int>();
  TaskOwner().Start(NoteCallback(held), NoteEnd());
  EXPECT_EQ(held.use_count(), 1);
  callback_("answer");
  loop_.RunAll();
  EXPECT_EQ(notes_, Notes());
}

TEST_F(TaskTest, RunsOnToItsNextAwaitWhenItHasCancelledItself) {
  const auto held = std::make_shared<int>(7);
  owner_.Start(ReplaceItself(held), NoteEnd());
  loop_.RunAll();
  EXPECT_EQ(notes_, Notes({"holds 7", "2"}));
  EXPECT_EQ(held.use_count(), 1);
}

TEST_F(TaskTest, EndsWithTheErrorOfAnAbortInATaskThatItAwaits) {
  owner_.Start(AbortInside(), NoteEnd());
  loop_.RunAll();
  EXPECT_EQ(notes_, Notes({"no reply"}));
}

}  // namespace
}  // namespace metasrv::io
