// Tests that a client that floods a node is limited, and that other clients are not affected.
#include <gtest/gtest.h>

#include "sim/runs/run.h"

namespace metasrv::sim {
namespace {

// Returns options in which the flood is the only fault.
RunOptions Flooded(std::uint64_t seed) {
  RunOptions options = DeriveOptions(seed);
  for (std::size_t group = 0; group < static_cast<std::size_t>(FaultGroup::kCount); ++group) {
    options.faults.SwitchOff(static_cast<FaultGroup>(group));
  }
  options.restore = options.disaster = options.power_cut = 0;
  options.api_piece_bytes = 65536;
  options.faults.Set("flood_every_ms", 200);
  return options;
}

TEST(Flood, IsCutOffWhileAllOthersAreServed) {
  Probes probes;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    const RunResult result = sim::Run(Flooded(seed));
    ASSERT_FALSE(result.failure) << seed << ": " << result.failure->detail;
    probes.Add(result.probes);
  }
  EXPECT_GT(probes["flood"], 60U);
  EXPECT_GT(probes["flood_cut_off"], 30U);
  EXPECT_GT(probes[Probe::k_write_acked], 500U);
}

}  // namespace
}  // namespace metasrv::sim
