#include "sim/base/knobs.h"

#include <gtest/gtest.h>

#include <set>

#include "node/knobs.h"
#include "sim/base/options.h"
#include "sim/runs/options_draw.h"

namespace metasrv::sim {
namespace {

TEST(Knobs, EachIsShrunkBySomeSeedsAndLeftByOthers) {
  std::set<std::string_view> shrunk;
  std::set<std::string_view> left;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    const RunOptions options = DeriveOptions(seed);
    for (const auto& [name, value] : options.knobs) {
      ASSERT_LE(value, ProductionKnobs().at(name)) << name;
      (value < ProductionKnobs().at(name) ? shrunk : left).insert(name);
    }
  }
  EXPECT_EQ(shrunk.size(), ProductionKnobs().size());
  EXPECT_EQ(left.size(), ProductionKnobs().size());
}

TEST(Knobs, ReturnToProductionAfterARun) {
  KnobValues values = ProductionKnobs();
  values.at("node.window_chunks") = 1;
  {
    const ScopedKnobs scope(values);
    EXPECT_EQ(node::knobs.window_chunks, 1U);
  }
  EXPECT_EQ(node::knobs.window_chunks, node::Knobs().window_chunks);
}

}  // namespace
}  // namespace metasrv::sim
