// Tests where the memory budget comes from and how it is divided.
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "config/memory_budget.h"

namespace metasrv::config {
namespace {

constexpr std::uint64_t kMiB = 1ULL << 20U;
constexpr std::uint64_t kGiB = 1ULL << 30U;

Config ConfigOf(const std::string& toml) {
  Config config;
  EXPECT_TRUE(ApplyToml(toml, config));
  EXPECT_TRUE(NormaliseValues(config));
  return config;
}

std::optional<io::MemoryLimit> LimitWith(const std::map<std::string, std::string>& files) {
  return io::CgroupMemoryLimit(
      [&](const std::string& path) { return files.contains(path) ? std::optional(files.at(path)) : std::nullopt; });
}

TEST(MemoryBudget, IsNeverExceededByItsSharesAndNoShareShrinksWhenItGrows) {
  MemoryPlan smaller;
  for (std::uint64_t budget = 128 * kMiB; budget < 1024 * kGiB; budget += budget / 7) {
    const MemoryPlan plan = DivideMemory(budget);
    const std::uint64_t sum = plan.block_cache + 2 * plan.row_table + plan.log_cache + plan.watches +
                              plan.pending_writes + 2 * plan.peer_queue + 2 * plan.intake + plan.decoded +
                              plan.answers + plan.top;
    EXPECT_LE(sum + (budget >= 512 * kMiB ? 192 * kMiB : budget / 4), budget);
    for (const auto share :
         {&MemoryPlan::block_cache, &MemoryPlan::row_table, &MemoryPlan::log_cache, &MemoryPlan::watches,
          &MemoryPlan::pending_writes, &MemoryPlan::intake, &MemoryPlan::calls, &MemoryPlan::top}) {
      EXPECT_GE(plan.*share, std::max<std::uint64_t>(smaller.*share, 1)) << budget;
      EXPECT_LT(plan.*share, budget);
    }
    smaller = plan;
  }
}

TEST(MemoryBudget, AllowsARequestOfTheMessageLimitUnlessTheSystemWouldKillTheNode) {
  const auto largest = [](const std::string& toml, const std::optional<io::MemoryLimit>& limit) {
    return PlanMemory(ConfigOf(toml), {2 * kGiB, limit}).large_request / kMiB;
  };
  EXPECT_EQ(largest("", {}), 32);
  EXPECT_EQ(largest("memory_budget = 134217728", {}), 32);
  EXPECT_EQ(largest("grpc_api_max_message_size = 67108864", {}), 64);
  EXPECT_EQ(largest("", {{512 * kMiB, "cgroup"}}), 32);
  EXPECT_EQ(largest("", {{256 * kMiB, "cgroup"}}), 13);
  EXPECT_EQ(largest("", {{512 * kMiB, "RLIMIT_AS", true}}), 12);
}

TEST(MemoryBudget, OfALargeMachineHoldsAStateOfTwoGigabytesAndTheReleasedDefaults) {
  const Config config;
  const MemoryPlan plan = PlanMemory(config, {24 * kGiB, std::nullopt});
  EXPECT_EQ(plan.budget, 6 * kGiB);
  EXPECT_EQ(plan.block_cache, 192 * kMiB);
  EXPECT_EQ(plan.log_cache, config.raft.log_cache_capacity);
  EXPECT_EQ(plan.watches, config.watch.memory_bytes);
}

TEST(MemoryBudget, FollowsTheSmallerOfTheSystemsLimitAndTheShareOfRam) {
  const io::MemoryLimit limit{600 * kMiB, "RLIMIT_AS"};
  EXPECT_TRUE(ToString(PlanMemory({}, {24 * kGiB, limit})).starts_with("Memory budget: 600 MiB, from RLIMIT_AS;"));
  EXPECT_EQ(PlanMemory({}, {kGiB, limit}).budget, 512 * kMiB);
  EXPECT_EQ(PlanMemory({}, {400 * kMiB, std::nullopt}).budget, 400 * kMiB);
}

TEST(MemoryBudget, IsOverriddenByKeysThatAreSetEvenToTheirDefault) {
  const Config config = ConfigOf(
      "memory_budget = 536870912\n[raft_config]\nsnapshot_db_block_cache_size = 67108864\nlog_cache_capacity = 5\n"
      "[watch]\nmemory_bytes = 7");
  const MemoryPlan plan = PlanMemory(config, {24 * kGiB, std::nullopt});
  EXPECT_EQ(plan.budget, 512 * kMiB);
  EXPECT_EQ(plan.block_cache, 64 * kMiB);
  EXPECT_EQ(plan.log_cache, 5U);
  EXPECT_EQ(plan.watches, 7U);
}

TEST(MemoryBudget, IsShownOnlyWhenItIsSet) {
  EXPECT_FALSE(ShowConfig({}).contains("memory_budget"));
  EXPECT_TRUE(ShowConfig(ConfigOf("memory_budget = 1")).contains("\"memory_budget\": 134217728"));
}

TEST(RequestLimitsOf, RaisesUnsetLimitsToTheLimitOnOperations) {
  const server::RequestLimits limits =
      RequestLimitsOf(ConfigOf("[grpc_limits]\ntxn_operations_max = 300000\ntxn_branches_max = 5"), {});
  EXPECT_EQ(limits.txn_conditions_max, 300'000U);
  EXPECT_EQ(limits.txn_branches_max, 5U);
  EXPECT_EQ(RequestLimitsOf(ConfigOf("[grpc_limits]\ntxn_operations_max = 2"), {}).txn_conditions_max, 100'000U);
}

TEST(CgroupMemoryLimit, IsTheSmallestOfAllAncestorsInVersion2) {
  const auto limit = LimitWith({{"/proc/self/cgroup", "0::/a/b/c\n"},
                                {"/proc/self/mountinfo", "3 2 0:2 / /cg rw shared:9 - cgroup2 cgroup2 rw\n"},
                                {"/cg/a/b/c/memory.max", "max\n"},
                                {"/cg/a/b/memory.max", "900\n"},
                                {"/cg/a/memory.max", "700\n"}});
  EXPECT_EQ(limit.value().bytes, 700U);
  EXPECT_EQ(limit.value().source, "cgroup limit /cg/a/memory.max");
}

TEST(CgroupMemoryLimit, IsFoundInAContainerThatSeesOnlyItsOwnCgroupOfVersion1) {
  const auto limit = LimitWith({{"/proc/self/cgroup", "5:cpu:/x\n4:memory:/docker/1\n0::/\n"},
                                {"/proc/self/mountinfo",
                                 "3 2 0:2 /x /cg/cpu rw - cgroup cgroup rw,cpu\n"
                                 "4 2 0:3 /docker/1 /cg/memory rw - cgroup cgroup rw,memory\n"},
                                {"/cg/cpu/memory.limit_in_bytes", "1\n"},
                                {"/cg/memory/memory.limit_in_bytes", "800\n"}});
  EXPECT_EQ(limit.value().bytes, 800U);
  EXPECT_FALSE(LimitWith({}).has_value());
}

}  // namespace
}  // namespace metasrv::config
