#include "server/api/client_drain.h"

#include <gtest/gtest.h>

namespace metasrv::server {
namespace {

TEST(ClientDrain, RefusesOneReadOfEachConnectionInItsSecondHalf) {
  const Instant start = Instant::FromMicros(1);
  const Instant half = start + ClientDrain::kDuration / 2;
  ClientDrain drain;
  EXPECT_FALSE(drain.ShouldRefuseRead("a", half));
  drain.Begin(start);
  EXPECT_FALSE(drain.ShouldRefuseRead("a", half - Duration::Millis(1)));
  EXPECT_TRUE(drain.ShouldRefuseRead("a", half));
  EXPECT_FALSE(drain.ShouldRefuseRead("a", half));
  EXPECT_TRUE(drain.ShouldRefuseRead("b", half));
}

}  // namespace
}  // namespace metasrv::server
