// Tests every fault in sim/actors/faults against its own description. A new fault file is covered automatically.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "sim/actors/faults/framework/all_faults.h"
#include "sim/runs/run.h"

namespace metasrv::sim {
namespace {

void SwitchAllOff(RunOptions& options) {
  for (std::size_t group = 0; group < static_cast<std::size_t>(FaultGroup::kCount); ++group) {
    options.faults.SwitchOff(static_cast<FaultGroup>(group));
  }
}

void SwitchOn(const FaultKind& kind, RunOptions& options) {
  for (const FaultOption& option : kind.options) {
    if (!option.name.empty()) options.faults.Set(option.name, option.drawn.high);
  }
}

std::string NameOf(const testing::TestParamInfo<const FaultKind*>& info) { return std::string(info.param->name); }

class EveryFault : public testing::TestWithParam<const FaultKind*> {};

TEST_P(EveryFault, SaysWhatItDoesAndHowItIsDrawn) {
  const FaultKind& kind = *GetParam();
  EXPECT_FALSE(kind.line.empty());
  EXPECT_FALSE(kind.rate().name.empty());
  for (const FaultOption& option : kind.options) EXPECT_EQ(option.name.empty(), option.meaning.empty());
  EXPECT_EQ(kind.rate().default_value, 0U);
}

TEST_P(EveryFault, IsOnInSomeRunsAndOffInOthers) {
  std::set<bool> seen;
  for (std::uint64_t seed = 1; seed <= 500 && seen.size() < 2; ++seed) {
    seen.insert(DeriveOptions(seed).faults.IsOn(*GetParam()));
  }
  EXPECT_EQ(seen.size(), 2U);
}

// A fault can change the nodes' options only through `prepare`.
TEST_P(EveryFault, SetsNoOptionThatAConfigurationCannotSet) {
  const std::set<std::string> harness_options = {
      "nodes",           "join_under_faults", "fault_ms",         "think_max_ms",
      "api_piece_bytes", "api_buffer_bytes",  "peer_piece_bytes", "peer_buffer_bytes"};
  // These correspond to the settings log_cache_max_items, snapshot_logs_since_last, max_applied_log_to_keep,
  // snapshot_chunk_size, clock_drift_bound_ppm, cluster_size_file, grpc_limits.value_bytes_max, and backup.url,
  // key_file, full_interval and retention.
  const std::set<std::string> configurable = {
      "log_cache_items",      "snapshot_logs",   "keep_logs", "snapshot_chunk_bytes", "mixed_chunks",
      "lease_drift_ppm",      "api_value_bytes", "archive",   "archive_keys",         "archive_full_ms",
      "archive_retention_ms", "declares_size"};
  // Internal limits, which seeds also shrink without any fault.
  const std::set<std::string> shrunk = {"apply_aside_bytes=0", "node.large_entry_bytes=1"};
  const FaultKind& kind = *GetParam();
  for (std::uint64_t seed = 1; seed <= 50 && kind.prepare != nullptr; ++seed) {
    RunOptions options;
    options.faults = FaultValues(AllFaults());
    SwitchOn(kind, options);
    const std::vector<std::string> before = Describe(options);
    OptionDraws draw(seed);
    kind.prepare(draw, options);
    for (const std::string& line : Describe(options)) {
      const std::string name = line.substr(0, line.find('='));
      if (std::ranges::count(before, line) > 0 || options.faults.Has(name)) continue;
      EXPECT_TRUE(harness_options.contains(name) || configurable.contains(name) || shrunk.contains(line)) << line;
    }
  }
}

// Every fault works on production's transport. Seeds whose options give the fault no opportunity are skipped.
TEST_P(EveryFault, IsInjectedWhenItIsSwitchedOn) {
  const FaultKind& kind = *GetParam();
  std::uint64_t hits = 0;
  for (std::uint64_t seed = 1; seed <= 200 && hits == 0; ++seed) {
    RunOptions options = DeriveOptions(seed);
    if (options.restore != 0 || options.disaster != 0 || options.nodes < 3) continue;
    if (options.peer_streams == 0) continue;
    options.fault_ms = std::max<std::uint64_t>(options.fault_ms, 6000);
    options.scenario = 0;
    SwitchOn(kind, options);
    OptionDraws draw(seed);
    if (kind.prepare != nullptr) kind.prepare(draw, options);
    const RunResult result = sim::Run(options);
    ASSERT_FALSE(result.failure) << seed << ": " << result.failure->property.name << ", " << result.failure->detail;
    hits += result.probes[kind.name];
  }
  EXPECT_GT(hits, 0U);
}

INSTANTIATE_TEST_SUITE_P(Faults, EveryFault, testing::ValuesIn(AllFaults().begin(), AllFaults().end()), NameOf);

TEST(Faults, RepeatMessagesAboveProductionsTransport) {
  RunOptions options;
  options.peer_streams = 1;
  options.fault_ms = 1000;
  options.faults = FaultValues(AllFaults());
  EXPECT_EQ(sim::Run(options).probes[Probe::k_messages_duplicated], 0U);
  options.faults.Set("duplicate_ppm", 100'000);
  EXPECT_GT(sim::Run(options).probes[Probe::k_messages_duplicated], 0U);
}

TEST(Faults, DoNotShareOptions) {
  std::set<std::string_view> names;
  for (const FaultKind* kind : AllFaults()) {
    for (const FaultOption& option : kind->options) {
      EXPECT_TRUE(option.name.empty() || names.insert(option.name).second) << option.name;
    }
  }
}

TEST(Faults, LeaveTheTimeoutsWithoutAConfigurationKeyAsInProduction) {
  const node::NodeOptions production;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const node::NodeOptions options = DeriveOptions(seed).ToNodeOptions(NodeId(1));
    EXPECT_EQ(options.bootstrap_delay, node::kBootstrapDelay);
    EXPECT_EQ(options.disk_step_down_after, production.disk_step_down_after);
    EXPECT_EQ(options.disk_exit_after, production.disk_exit_after);
  }
}

TEST(Faults, AreNotInjectedWhenAllAreSwitchedOff) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    RunOptions options = DeriveOptions(seed);
    SwitchAllOff(options);
    options.scenario = 0;
    const RunResult result = sim::Run(options);
    ASSERT_FALSE(result.failure) << seed;
    for (const FaultKind* kind : AllFaults()) EXPECT_EQ(result.probes[kind->name], 0U) << kind->name;
  }
}

}  // namespace
}  // namespace metasrv::sim
