#include "sim/runs/run.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "sim/actors/faults/framework/all_faults.h"
#include "sim/actors/liveness.h"
#include "sim/actors/workload/command_maker.h"
#include "sim/actors/workload/invalid_writes.h"
#include "sim/checkers/ordinary_check.h"
#include "sim/checkers/progress.h"
#include "sim/model/admission.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kNow = 1'700'000'000'000;

RunOptions Small(std::uint64_t seed) {
  RunOptions options = DeriveOptions(seed);
  options.fault_ms = 1500;
  options.ordinary_events = options.scenario = 0;
  return options;
}

TEST(Run, OfOneSeedIsTheSameTwice) {
  for (const std::uint64_t seed : {1, 2, 3}) {
    const RunResult first = sim::Run(Small(seed));
    const RunResult second = sim::Run(Small(seed));
    EXPECT_EQ(first.digest, second.digest);
    EXPECT_EQ(first.checkpoints, second.checkpoints);
    EXPECT_EQ(first.events, second.events);
  }
}

TEST(Run, OfAnotherSeedIsAnotherRun) {
  std::set<std::uint64_t> digests;
  for (const std::uint64_t seed : {1, 2, 3, 4, 5}) digests.insert(sim::Run(Small(seed)).digest);
  EXPECT_EQ(digests.size(), 5U);
}

// Node 3 misses purged entries, and its snapshot arrives at this rate.
RunResult RecoverAt(std::uint64_t snapshot_rate_bytes) {
  RunOptions options;
  options.fault_ms = 3000;
  options.snapshot_logs = 32;
  options.keep_logs = 0;
  options.snapshot_chunk_bytes = 256;
  options.snapshot_rate_bytes = snapshot_rate_bytes;
  options.snapshot_stall_ms = options.snapshot_pin_ms = 3'600'000;
  options.orders = {ParseManualFault("cut:3:2000000:60000").value()};
  return sim::Run(options);
}

TEST(Run, ThatStopsAdvancingFailsAndSaysWhatEachNodeWaitsFor) {
  const RunResult result = RecoverAt(1);
  ASSERT_TRUE(result.failure);
  EXPECT_STREQ(result.failure->property.name, kConverges.name);
  ASSERT_EQ(result.waits.size(), 3U);
  EXPECT_TRUE(result.waits[2].is_stalled);
}

TEST(Run, ThatAdvancesMayRecoverMoreSlowlyThanAStallMayLast) {
  const RunResult result = RecoverAt(4);
  ASSERT_FALSE(result.failure) << result.failure->detail;
  EXPECT_GT(result.recovery.value(), ProgressWatch::kStallMax);
}

TEST(Run, StopsWhereItIsTold) {
  RunExtras extras;
  extras.until_event = 200;
  const RunResult result = sim::Run(Small(4), extras);
  EXPECT_FALSE(result.failure);
  EXPECT_EQ(result.events, 200U);
}

TEST(Run, OfARecordedScheduleIsTheSameRun) {
  RunExtras recording;
  recording.record = io::Recording::kAll;
  const RunResult original = sim::Run(Small(5), recording);
  ASSERT_FALSE(original.decisions.empty());
  RunExtras replaying;
  replaying.schedule.decisions = original.decisions;
  EXPECT_EQ(sim::Run(Small(5), replaying).digest, original.digest);
}

TEST(Run, IsTheSameWhenAPictureIsMadeOfIt) {
  for (const std::uint64_t seed : {1, 2, 3}) {
    EXPECT_EQ(sim::Run(Small(seed), {.picture = true}).digest, sim::Run(Small(seed)).digest) << seed;
  }
}

TEST(Run, ShowsARestartedNodeWithWhatItsDiskHasKept) {
  int restarts = 0;
  for (const std::uint64_t seed : {1, 2, 3, 4, 5}) {
    std::set<NodeId> down;
    for (const StateChange& change : sim::Run(Small(seed), {.picture = true}).picture.states) {
      if (!change.state) down.insert(change.node);
      if (!change.state || down.erase(change.node) == 0) continue;
      EXPECT_GE(change.state->applied_end, change.state->flushed_end) << seed;
      restarts += change.state->flushed_end > LogIndex(0) ? 1 : 0;
    }
  }
  EXPECT_GT(restarts, 0);
}

TEST(Run, DoesSomethingWorthJudging) {
  Probes probes;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const RunResult result = sim::Run(DeriveOptions(seed));
    EXPECT_FALSE(result.failure) << seed;
    probes.Add(result.probes);
  }
  EXPECT_GT(probes[Probe::k_elections], 10U);
  EXPECT_GT(probes[Probe::k_node_crashed], 10U);
  EXPECT_GT(probes[Probe::k_write_acked], 300U);
  EXPECT_GT(probes[Probe::k_follower_read], 50U);
  EXPECT_GT(probes[Probe::k_ack_checked], 1000U);
}

TEST(Run, OfAScenarioPerformsAProcedureAndInspectsTheNodes) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    RunOptions options = DeriveOptions(seed);
    options.scenario = kOnlyScenario;
    const RunResult result = sim::Run(options);
    ASSERT_FALSE(result.failure) << seed << ": " << result.failure->detail;
    const auto is_performed = [&](std::string_view name) {
      return name.starts_with("drill_") && result.probes[name] > 0;
    };
    EXPECT_TRUE(std::ranges::any_of(ProbeNames(), is_performed)) << seed;
    EXPECT_EQ(result.probes[Probe::k_inspected], 1U) << seed;
    for (const FaultKind* kind : AllFaults()) EXPECT_EQ(result.probes[kind->name], 0U) << kind->name;
  }
}

TEST(Run, DrillsAHealedClusterInEveryOrder) {
  Probes probes;
  std::uint64_t seed = 0;
  const std::vector<std::vector<const char*>> variants = {{"peer_streams=1", "archive=1"},
                                                          {"learners=1"},
                                                          {"healing=1"},
                                                          {"peer_streams=1", "stop_wait_ms=2000"},
                                                          {"peer_streams=0", "start_timeout_ms=15000"},
                                                          {"nodes=5"}};
  const std::set<std::string_view> others = {"drill_abandoned",       "drill_automation", "drill_stale_size",
                                             "drill_cut_from_leader", "drill_lost_votes", "drill_oldest_lost",
                                             "drill_narrow_fetch",    "drill_stop_all",   "drill_paused_clients"};
  const auto is_done = [&](std::string_view name) {
    return !name.starts_with("drill_") || others.contains(name) || probes[name] > 0;
  };
  // The orders are drawn, so one round of the variants may miss one.
  for (std::size_t run = 0; run < 4 * variants.size(); ++run) {
    if (run >= variants.size() && std::ranges::all_of(ProbeNames(), is_done)) break;
    RunOptions options;
    for (const char* assignment : variants[run % variants.size()]) ASSERT_TRUE(Override(options, assignment));
    options.seed = ++seed;
    options.drill_orders = 60;
    const RunResult result = sim::Run(options);
    ASSERT_FALSE(result.failure) << result.failure->detail;
    probes.Add(result.probes);
  }
  for (const std::string_view name : ProbeNames()) EXPECT_TRUE(is_done(name)) << name;
}

TEST(Run, OfOrdinaryEventsHasEveryEventAndEveryPartOfDatabend) {
  Probes probes;
  for (const std::uint64_t seed : {1, 2}) {
    RunOptions options = DeriveOptions(seed);
    options.ordinary_events = 12;
    const RunResult result = sim::Run(options);
    ASSERT_FALSE(result.failure) << result.failure->detail;
    probes.Add(result.probes);
  }
  for (const std::string_view name : ProbeNames()) {
    if (!name.starts_with("ordinary_") && !name.starts_with("databend_")) continue;
    EXPECT_EQ(probes[name] > 0, name != "databend_failed") << name;
  }
  EXPECT_EQ(probes[Probe::k_node_crashed] + probes[Probe::k_process_kill], 0U);
}

TEST(Run, OfOrdinaryEventsFailsWhenTheQuorumCrashes) {
  RunOptions options;
  options.ordinary_events = 4;
  options.orders = {ParseManualFault("crash:1:1000000:60000").value(),
                    ParseManualFault("crash:2:1000000:60000").value()};
  const RunResult result = sim::Run(options);
  ASSERT_TRUE(result.failure);
  EXPECT_STREQ(result.failure->property.name, kNoCallFails.name);
}

TEST(Options, AreDerivedBySeedAndOverriddenByName) {
  EXPECT_EQ(Describe(DeriveOptions(7)), Describe(DeriveOptions(7)));
  EXPECT_NE(Describe(DeriveOptions(7)), Describe(DeriveOptions(8)));
  RunOptions options = DeriveOptions(7);
  EXPECT_TRUE(Override(options, "nodes=5"));
  EXPECT_EQ(options.nodes, 5U);
  EXPECT_FALSE(Override(options, "nodes"));
  EXPECT_FALSE(Override(options, "nodes=many"));
  EXPECT_FALSE(Override(options, "no_such_option=1"));
}

TEST(CommandMaker, MarksEveryCommandWithItsToken) {
  RunOptions options;
  options.weight_cascade = 4;
  CommandMaker maker(options);
  Prng prng(1);
  for (std::uint64_t token = 1; token <= 500; ++token) EXPECT_EQ(TokenOf(maker.MakeWrite(prng, token, kNow)), token);
  EXPECT_EQ(TokenOf(pb::Command()), 0U);
}

TEST(CommandMaker, MakesValidWritesThatKeepTheirTokenWhenTheyAreMadeInvalid) {
  RunOptions options;
  options.weight_cascade = 8;
  options.keys = 2;
  CommandMaker maker(options);
  Prng prng(1);
  for (std::uint64_t token = 1; token <= 500; ++token) {
    pb::Command command = maker.MakeWrite(prng, token, kNow);
    EXPECT_EQ(ModelRefusalOf(command), std::nullopt);
    MakeWriteInvalid(prng, command);
    EXPECT_NE(ModelRefusalOf(command), std::nullopt) << command.ShortDebugString();
    EXPECT_EQ(TokenOf(command), token);
  }
}

TEST(CommandMaker, MakesANextAttemptThatDiffersByItsTokenOnly) {
  RunOptions options;
  options.weight_cascade = 4;
  CommandMaker maker(options);
  for (std::uint64_t token = 1; token <= 500; ++token) {
    Prng prng(token);
    Prng same(token);
    pb::Command command = maker.MakeWrite(prng, token, kNow);
    CommandMaker::Retoken(command, token, token + 1000);
    EXPECT_EQ(command.SerializeAsString(), maker.MakeWrite(same, token + 1000, kNow).SerializeAsString());
  }
}

}  // namespace
}  // namespace metasrv::sim
