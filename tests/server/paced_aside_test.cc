#include "server/paced_aside.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace metasrv::server {
namespace {

// Work takes a millisecond, and time leaps to each timer.
class PacedAsideTest : public testing::Test, io::Aside, io::EventLoop, io::Clock {
 protected:
  // How long a chain of a thousand pieces of work takes beside so many writes a second.
  std::int64_t MillisBeside(std::int64_t writes_per_second) {
    rate_ = writes_per_second;
    const Instant begin = now_;
    int done = 0;
    for (int piece = 0; piece < 1000; ++piece) paced_.Run([this] { Work(); }, [&done] { ++done; });
    EXPECT_EQ(done, 1000);
    return (now_ - begin).millis();
  }

 private:
  void Work() {
    cpu_ = cpu_ + Duration::Millis(1);
    Pass(Duration::Millis(1));
  }
  void Pass(Duration span) {
    now_ = now_ + span;
    thousandths_of_writes_ += static_cast<std::uint64_t>(span.millis() * rate_);
  }

  void Run(io::Task work, io::Task then) override {
    work();
    then();
  }
  void Post(io::Task task) override { task(); }
  io::TimerId RunAt(Instant at, io::Task task) override {
    Pass(at - now_);
    task();
    return 1;
  }
  void Cancel(io::TimerId /*timer*/) override {}
  [[nodiscard]] Instant Now() const override { return now_; }
  [[nodiscard]] Instant AwakeNow() const override { return now_; }
  [[nodiscard]] WallMillis WallNow() const override { return {}; }

  Instant now_;
  Duration cpu_;
  std::int64_t rate_ = 0;
  std::uint64_t thousandths_of_writes_ = 0;
  PacedAside paced_{*this, *this, *this, [this] { return thousandths_of_writes_ / 1000; }, [this] { return cpu_; }};
};

TEST_F(PacedAsideTest, WorkRestsOnlyWhileTheNodeTakesManyWrites) {
  EXPECT_EQ(MillisBeside(0), 1000);
  EXPECT_EQ(MillisBeside(500), 1000);
  EXPECT_NEAR(MillisBeside(10'000), 20'000, 500);
  EXPECT_NEAR(MillisBeside(0), 1000, 50);
}

}  // namespace
}  // namespace metasrv::server
