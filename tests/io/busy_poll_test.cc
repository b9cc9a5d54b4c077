#include "io/real/posix/busy_poll.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

namespace metasrv::test {
namespace {

class BusyPollTest : public testing::Test {
 protected:
  // Reports 1000 writes whose gaps cycle through `gaps_micros`. Returns how many of the writes leave busy polling on.
  int Polls(const std::vector<std::int64_t>& gaps_micros) {
    int polls = 0;
    for (std::size_t write = 0; write < 1000; ++write) {
      now_ = now_ + Duration::Micros(gaps_micros[write % gaps_micros.size()]);
      poll_.NoteWrite(now_);
      polls += poll_.IsOn(now_) ? 1 : 0;
    }
    return polls;
  }

  Instant now_ = Instant::FromMicros(1'000'000);
  io::BusyPoll poll_;
};

TEST_F(BusyPollTest, OnlyWritesThatMostlyFollowEachOtherCloselyMakeTheLoopPoll) {
  EXPECT_EQ(Polls({50'000}), 0) << "single writes";
  EXPECT_EQ(Polls({3000}), 0) << "a slow disk";
  EXPECT_EQ(Polls({667}), 0) << "1,500 paced writes a second";
  EXPECT_EQ(Polls({400, 400, 400, 50'000}), 0) << "short bursts";
  EXPECT_GT(Polls({400}), 980) << "one client";
  EXPECT_EQ(Polls({400, 400, 400, 400, 400, 400, 400, 400, 400, 3000}), 1000) << "one client, and hiccups";
}

TEST_F(BusyPollTest, PollingEndsSoonAfterTheLastWrite) {
  Polls({400});
  EXPECT_TRUE(poll_.IsOn(now_ + Duration::Micros(500)));
  EXPECT_FALSE(poll_.IsOn(now_ + Duration::Millis(1)));
}

TEST_F(BusyPollTest, PollingPausesAfterTheLoopHadToWaitForItsCpu) {
  Polls({400});
  poll_.NoteYield(now_ - Duration::Micros(100), now_);
  EXPECT_EQ(Polls({400}), 1000) << "another node had a turn";
  poll_.NoteYield(now_ - Duration::Millis(4), now_);
  EXPECT_NEAR(Polls({400}), 800, 1) << "a busy program had its slice";
  poll_.NoteYield(now_ - Duration::Seconds(60), now_);
  EXPECT_NEAR(Polls({500}) + Polls({500}) + Polls({500}), 1000, 1) << "the process was stopped: a second is enough";
}

}  // namespace
}  // namespace metasrv::test
