#include "stores/log/recent_latencies.h"

#include <gtest/gtest.h>

namespace metasrv::stores {
namespace {

TEST(RecentLatencies, TheMedianNeedsThreeWritesAndExpires) {
  RecentLatencies latencies;
  const Instant now = Instant() + Duration::Seconds(1);
  for (const std::int64_t millis : {200, 1, 3}) {
    EXPECT_EQ(latencies.Summary(now).median, Duration());
    latencies.Add(now, Duration::Millis(millis));
  }
  EXPECT_EQ(latencies.Summary(now).median, Duration::Millis(3));
  EXPECT_EQ(latencies.Summary(now + RecentLatencies::kValidity).median, Duration());
}

}  // namespace
}  // namespace metasrv::stores
