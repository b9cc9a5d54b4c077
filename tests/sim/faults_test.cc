// Every fault of sim/faults, as its file describes it. A new file is tested here without another word.
#include <gtest/gtest.h>

#include <set>

#include "sim/faults/framework/fault_kind.h"
#include "sim/world/run.h"

namespace metasrv::sim {
namespace {

void SwitchAllOff(RunOptions& options) {
  for (std::size_t group = 0; group < static_cast<std::size_t>(FaultGroup::kCount); ++group) {
    options.faults.SwitchOff(static_cast<FaultGroup>(group));
  }
}

std::string NameOf(const testing::TestParamInfo<const FaultKind*>& info) { return std::string(info.param->name); }

class EveryFault : public testing::TestWithParam<const FaultKind*> {};

TEST_P(EveryFault, SaysWhatItDoesAndHowItIsDrawn) {
  const FaultKind& kind = *GetParam();
  EXPECT_FALSE(kind.line.empty());
  EXPECT_FALSE(kind.rate().name.empty());
  for (const FaultOption& option : kind.options) EXPECT_EQ(option.name.empty(), option.meaning.empty());
  EXPECT_EQ(kind.rate().unless_drawn, 0U);
}

TEST_P(EveryFault, IsOnInSomeRunsAndOffInOthers) {
  std::set<bool> seen;
  for (std::uint64_t seed = 1; seed <= 500 && seen.size() < 2; ++seed) {
    seen.insert(DeriveOptions(seed).faults.IsOn(*GetParam()));
  }
  EXPECT_EQ(seen.size(), 2U);
}

// In runs that give it an occasion.
TEST_P(EveryFault, StrikesWhenItIsSwitchedOn) {
  const FaultKind& kind = *GetParam();
  std::uint64_t hits = 0;
  for (std::uint64_t seed = 1; seed <= 60 && hits == 0; ++seed) {
    RunOptions options = DeriveOptions(seed);
    if (options.restore != 0 || options.nodes < 3) continue;
    options.faults.Set(kind.rate().name, kind.rate().drawn.high);
    for (const FaultOption& option : std::span(kind.options).subspan(1)) {
      if (!option.name.empty()) options.faults.Set(option.name, option.drawn.high);
    }
    OptionDraws draw(seed);
    if (kind.prepare != nullptr) kind.prepare(draw, options);
    const RunResult result = sim::Run(options);
    ASSERT_FALSE(result.failure) << seed << ": " << result.failure->property.name << ", " << result.failure->detail;
    hits += result.probes[kind.name];
  }
  EXPECT_GT(hits, 0U);
}

INSTANTIATE_TEST_SUITE_P(Faults, EveryFault, testing::ValuesIn(AllFaults().begin(), AllFaults().end()), NameOf);

TEST(Faults, DoNotShareOptions) {
  std::set<std::string_view> names;
  for (const FaultKind* kind : AllFaults()) {
    for (const FaultOption& option : kind->options) {
      EXPECT_TRUE(option.name.empty() || names.insert(option.name).second) << option.name;
    }
  }
}

TEST(Faults, DoNotHappenInARunThatPromisesNone) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    RunOptions options = DeriveOptions(seed);
    SwitchAllOff(options);
    const RunResult result = sim::Run(options);
    ASSERT_FALSE(result.failure) << seed;
    for (const FaultKind* kind : AllFaults()) EXPECT_EQ(result.probes[kind->name], 0U) << kind->name;
  }
}

}  // namespace
}  // namespace metasrv::sim
