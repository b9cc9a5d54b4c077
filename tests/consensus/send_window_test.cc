#include "consensus/send_window.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>

namespace metasrv {
namespace {

struct ModelLink {
  std::int64_t bytes_per_second = 0;
  Duration latency;
};

class SendWindowOnALink : public testing::TestWithParam<ModelLink> {};

TEST_P(SendWindowOnALink, FillsTheLinkAndDelaysNoHeartbeatByAnInterval) {
  const auto [bytes_per_second, latency] = GetParam();
  const RaftOptions options;
  SendWindow window(options.window_bytes_min);
  Instant now;
  for (int round = 0; round < 30; ++round) {
    // The bytes beyond the bandwidth-delay product wait in a queue.
    const auto drain = Duration::Micros(static_cast<std::int64_t>(window.bytes()) * 1'000'000 / bytes_per_second);
    const Duration round_trip = std::max(drain, latency);
    EXPECT_LT(round_trip - latency, options.heartbeat_interval) << "round " << round;
    window.BeginRoundTrip(now);
    now = now + round_trip;
    window.EndRoundTrip(now, options.inflight_bytes_max, options);
  }
  const auto product = static_cast<std::size_t>(bytes_per_second * latency.micros() / 1'000'000);
  EXPECT_GE(window.bytes(), std::min(product, options.inflight_bytes_max) / 2);
}

TEST(SendWindowGrowth, ASlowFirstRoundTripAtMostDoublesTheWindow) {
  const RaftOptions options;
  SendWindow window(options.window_bytes_min);
  window.BeginRoundTrip(Instant());
  window.EndRoundTrip(Instant() + options.heartbeat_interval, options.inflight_bytes_max, options);
  EXPECT_EQ(window.bytes(), 2 * options.window_bytes_min);
}

INSTANTIATE_TEST_SUITE_P(, SendWindowOnALink,
                         testing::Values(ModelLink{750'000, Duration::Millis(1)},
                                         ModelLink{750'000, Duration::Millis(200)},
                                         ModelLink{10'000'000, Duration::Millis(100)},
                                         ModelLink{1'000'000'000, Duration::Micros(100)}));

}  // namespace
}  // namespace metasrv
