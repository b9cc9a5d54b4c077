#include "io/real/rocks/compaction_plan.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "stores/state/row_key.h"

namespace metasrv::io {
namespace {

using Names = std::vector<std::string>;

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20U;

// The bottom level has twenty files of 48 MiB, named "a" to "t". Each file holds the keys that begin with its name.
class CompactionPlan : public testing::Test {
 protected:
  CompactionPlan() {
    for (char name = 'a'; name <= 't'; ++name) Add({name}, kBottomLevel, {name}, {name, 'z'}, 48);
  }

  static std::string Key(const std::string& key) { return stores::RowKey(stores::kFirstGeneration, "k" + key); }
  SstFile& Add(const std::string& name, int level, const std::string& from, const std::string& to, std::uint64_t mib) {
    const std::uint64_t sequence = level == kBottomLevel ? 0 : 100;
    return input_.files.emplace_back(SstFile{.name = name,
                                             .level = level,
                                             .smallest = Key(from),
                                             .largest = Key(to),
                                             .bytes = mib * kMiB,
                                             .entries = mib * 2000,
                                             .smallest_sequence = sequence,
                                             .largest_sequence = sequence,
                                             .garbage = Garbage()});
  }
  SstFile& Bottom(char name) { return input_.files[static_cast<std::size_t>(name - 'a')]; }
  void AddFlushes(std::size_t count) {
    for (std::size_t i = count; i > 0; --i) Add("flush" + std::to_string(i), 0, "a", "z", 8);
  }

  CompactionInput input_{.free_bytes = 100'000 * kMiB, .table_bytes = 32 * kMiB};
};

TEST_F(CompactionPlan, LeavesAStateWithoutGarbageAlone) {
  Add("run", 5, "c1", "c2", 1);
  AddFlushes(2);
  EXPECT_FALSE(PlanForReads(input_));
  EXPECT_FALSE(PlanForSpace(input_));
}

TEST_F(CompactionPlan, SortsFlushesIntoANewRunThatIsCutAtEachBottomFile) {
  Add("run", 5, "c1", "c2", 10);
  AddFlushes(kLevel0FilesPerRun);
  const Compaction step = PlanForReads(input_).value();
  EXPECT_EQ(step.files.size(), kLevel0FilesPerRun);
  EXPECT_EQ(step.output_level, 4);
  EXPECT_EQ(step.cuts.size(), 20U);
}

TEST_F(CompactionPlan, SortsOnlyTheOldestFlushesWhenSpaceIsShort) {
  AddFlushes(kLevel0FilesPerRun);
  input_.free_bytes = 50 * kMiB;
  EXPECT_EQ(PlanForReads(input_).value().files, (Names{"flush1", "flush2"}));
  input_.free_bytes = 35 * kMiB;
  EXPECT_FALSE(PlanForReads(input_));
}

TEST_F(CompactionPlan, LetsMoreFlushesGatherWhileTheirRowsAreLarge) {
  for (int i = 0; i < 35; ++i) Add("flush" + std::to_string(i), 0, "a", "z", 4).entries = 32;
  EXPECT_FALSE(PlanForReads(input_));
  Add("last", 0, "a", "z", 4).entries = 32;
  EXPECT_EQ(PlanForReads(input_).value().files.size(), 36U);
}

TEST_F(CompactionPlan, MergesOnlyAsManyFlushesAsFitIntoMemoryWithOneRowEach) {
  AddFlushes(kLevel0FilesPerRun);
  for (SstFile& file : input_.files) file.largest_row_bytes = 8 * kMiB;
  EXPECT_EQ(PlanForReads(input_).value().files, (Names{"flush1", "flush2", "flush3", "flush4"}));
}

TEST_F(CompactionPlan, MergesRunsOfHugeRowsOneByOne) {
  for (int level = 1; level < kBottomLevel; ++level) Add("run" + std::to_string(level), level, "c1", "c2", 30);
  for (SstFile& file : input_.files) file.largest_row_bytes = 30 * kMiB;
  EXPECT_EQ(PlanForReads(input_).value().files, (Names{"run5", "c"}));
}

TEST_F(CompactionPlan, MergesTheRunsOfAShardWhenNoLevelIsFree) {
  Add("new", 1, "c1", "c2", 1);
  Add("old", 4, "c1", "c3", 1);
  EXPECT_EQ(PlanForReads(input_).value().output_level, 5);
  Add("large", 5, "c1", "c3", 30);
  EXPECT_EQ(PlanForReads(input_).value().output_level, kBottomLevel);
}

TEST_F(CompactionPlan, MergesNewRowsOfANarrowRangeAtOnce) {
  Add("appended", 5, "u", "v", 30);
  const Compaction step = PlanForReads(input_).value();
  EXPECT_EQ(step.files, Names{"appended"});
  EXPECT_EQ(step.output_level, kBottomLevel);
}

TEST_F(CompactionPlan, ReclaimsTheShardWithTheMostGarbageFirstAndOnlyIfItFits) {
  Add("over c", 5, "c1", "c2", 1);
  Add("over d", 5, "d1", "d2", 1);
  Bottom('c').garbage = Garbage{.bytes = 10 * kMiB};
  Bottom('d').garbage = Garbage{.bytes = 40 * kMiB};
  EXPECT_EQ(PlanForSpace(input_).value().files, (Names{"over d", "d"}));
  input_.free_bytes = 60 * kMiB;
  EXPECT_FALSE(PlanForSpace(input_));
  Bottom('c').garbage = Garbage{.bytes = 48 * kMiB, .is_whole_file = true};
  EXPECT_EQ(PlanForSpace(input_).value().files, (Names{"over c", "c"}));
}

TEST_F(CompactionPlan, AcceptsMoreGarbageUnderLoadAndLessOnATightDisk) {
  Add("run", 5, "c1", "c2", 1);
  Bottom('c').garbage = Garbage{.bytes = 10 * kMiB};
  input_.is_busy = true;
  EXPECT_FALSE(PlanForSpace(input_));
  Bottom('c').garbage = Garbage{.bytes = 2 * kMiB};
  input_.free_bytes = 500 * kMiB;
  EXPECT_TRUE(PlanForSpace(input_));
}

TEST_F(CompactionPlan, WaitsForTheSnapshotThatReadsTheGarbage) {
  Bottom('c').garbage = Garbage{.bytes = 40 * kMiB, .has_obsolete_entries = true};
  Bottom('c').largest_sequence = 100;
  input_.oldest_snapshot = 99;
  EXPECT_FALSE(PlanForSpace(input_));
  input_.oldest_snapshot = 100;
  EXPECT_EQ(PlanForSpace(input_).value().files, Names{"c"});
}

TEST_F(CompactionPlan, SplitsAFileThatWouldMakeAStepRewriteTheWholeState) {
  Add("wide", 5, "a1", "t1", 10).tombstones = 1'000'000;
  const Compaction step = PlanForSpace(input_).value();
  EXPECT_EQ(step.files, Names{"wide"});
  EXPECT_EQ(step.output_level, 5);
  EXPECT_EQ(step.cuts.size(), 19U);
}

TEST_F(CompactionPlan, RewritesFewRowsPerTombstoneThatNoScanHasHit) {
  SstFile& run = Add("run", 5, "c1", "c2", 0);
  run.tombstones = 15'000;
  Bottom('c').entries = 400'000;
  EXPECT_FALSE(PlanForSpace(input_));
  run.tombstones = 100'000;
  EXPECT_EQ(PlanForSpace(input_).value().files, (Names{"run", "c"}));
}

TEST_F(CompactionPlan, RemovesTombstonesThatAScanHasHit) {
  Add("run", 5, "c1", "c2", 1).tombstones = 2000;
  EXPECT_FALSE(PlanForSpace(input_));
  input_.hints = {Key("c15")};
  EXPECT_EQ(PlanForSpace(input_).value().files, (Names{"run", "c"}));
}

}  // namespace
}  // namespace metasrv::io
