#include "io/real/daemon/profiler.h"

#include <gtest/gtest.h>

#include <ctime>

#include "profile.pb.h"

namespace metasrv {
namespace {

TEST(CpuProfile, CountsWhereCpuTimeGoes) {
  const auto running = io::BeginCpuProfile(Duration::Millis(300), 200);
  ASSERT_TRUE(running.has_value()) << running.error();
  for (const std::clock_t end = std::clock() + CLOCKS_PER_SEC / 10; std::clock() < end;) {
  }
  perftools::profiles::Profile profile;
  ASSERT_TRUE(profile.ParseFromString((*running)->Finish()));
  EXPECT_EQ(profile.period(), 5'000'000);
  EXPECT_EQ(profile.duration_nanos(), 300'000'000);
  EXPECT_EQ(profile.string_table(0), "");
  EXPECT_EQ(profile.string_table(static_cast<int>(profile.sample_type(1).type())), "cpu");
  ASSERT_GT(profile.sample_size(), 0);
  for (const auto& sample : profile.sample()) {
    EXPECT_EQ(sample.value(1), sample.value(0) * profile.period());
    for (const std::uint64_t id : sample.location_id()) {
      ASSERT_LE(id, static_cast<std::uint64_t>(profile.location_size()));
      const auto& location = profile.location(static_cast<int>(id) - 1);
      EXPECT_EQ(location.id(), id);
      ASSERT_GT(location.mapping_id(), 0U);
      const auto& mapping = profile.mapping(static_cast<int>(location.mapping_id()) - 1);
      EXPECT_TRUE(mapping.memory_start() <= location.address() && location.address() < mapping.memory_limit());
    }
  }
}

TEST(CpuProfile, ExcludesASecondProfileUntilItIsDestroyed) {
  auto first = io::BeginCpuProfile(Duration::Seconds(3600), 1);
  ASSERT_TRUE(first.has_value()) << first.error();
  EXPECT_FALSE(io::BeginCpuProfile(Duration::Seconds(1), 1).has_value());
  first->reset();
  EXPECT_TRUE(io::BeginCpuProfile(Duration::Seconds(1), 1).has_value());
}

}  // namespace
}  // namespace metasrv
