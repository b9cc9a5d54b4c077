#include "archive/writer/merge.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>

#include "archive/log_listing.h"
#include "tests/archive/recording.h"

namespace metasrv::archive {
namespace {

constexpr std::size_t kMergeObjects = 4;

struct MergingArchive : TestArchive {
  MergingArchive() : TestArchive(KeyOfDigit('1')) { recording.WriteFull(*this, 1); }

  // Appends `entries` commands and writes them as one log object, which also repeats the `overlap` entries before them.
  LogObject Write(std::size_t entries = 1, std::size_t overlap = 0) {
    const std::size_t first = std::max<std::size_t>(recording.last() + 1 - std::min(overlap, recording.last()), 2);
    for (; entries > 0; --entries)
      recording.Add(PutAt(1000 * recording.last(), "k" + std::to_string(recording.last() % 5), "v"));
    return recording.WriteLog(*this, first, recording.last());
  }
  bool Step() {
    return MergeSome(bucket, history, LogIndex(), ++tag,
                     {.log_object_bytes = object_bytes, .merge_objects = kMergeObjects})
        .value()
        .has_more;
  }
  void MergeAll() {
    while (Step()) {
    }
  }
  [[nodiscard]] std::size_t CountOf(Tier tier) const {
    return std::ranges::count_if(Names(),
                                 [&](const auto& name) { return name.starts_with(LogPrefixOf(history, tier)); });
  }
  [[nodiscard]] Plan PlanToEnd() const {
    const Interval interval = List().histories.at(0).intervals.at(0);
    return PlanFrom(interval, interval.fulls.front(), {});
  }
  // Returns whether restoring `plan` yields the recorded state after entry `index`.
  [[nodiscard]] bool RestoresStateAt(const Plan& plan, std::size_t index) const {
    sm::MemStore state;
    const auto replayed = Restore(plan, state);
    return replayed && replayed->mismatches.empty() && ReplayedRows(state) == ReplayedRows(recording.StateAt(index));
  }

  Recording recording;
  std::size_t object_bytes = 1 << 20;
  std::uint64_t tag = 0;
};

class Merges : public ::testing::Test, protected MergingArchive {};

RC_GTEST_PROP(AnyMerge, KeepsEveryEntryRestorableAlsoByAPlanFromBeforeIt, ()) {
  MergingArchive archive;
  archive.object_bytes = *rc::gen::element<std::size_t>(1, 500, 1 << 20);
  for (int steps = *rc::gen::inRange(1, 40); steps > 0; --steps) {
    archive.Write(*rc::gen::inRange(1, 4), *rc::gen::element(0, 0, 0, 1, 5));
    if (*rc::gen::inRange(0, 3) == 0) archive.Step();
  }
  const Plan before = archive.PlanToEnd();
  const std::size_t end = archive.recording.last();
  for (std::size_t i = 0; i < kMergeObjects; ++i) archive.Write();
  archive.MergeAll();
  RC_ASSERT(archive.RestoresStateAt(before, end));
  Plan after = archive.PlanToEnd();
  after.target.index = LogIndex(*rc::gen::inRange<std::size_t>(1, archive.recording.last() + 1));
  RC_ASSERT(archive.RestoresStateAt(after, after.target.index->value()));
}

TEST_F(Merges, LeaveFewObjects) {
  for (int i = 0; i < 41; ++i) Write();
  MergeAll();
  EXPECT_EQ(CountOf(Tier::kMerged), 10U);
  EXPECT_EQ(CountOf(Tier::kRecent), 1U);
}

TEST_F(Merges, LeaveTheNewestEntryWhenTwoObjectsEndWithIt) {
  for (std::size_t i = 0; i < kMergeObjects; ++i) Write();
  Write(0, 2);
  MergeAll();
  EXPECT_GT(CountOf(Tier::kRecent), 0U);
}

TEST_F(Merges, DeleteNothingThatACorruptMergedObjectHolds) {
  for (int i = 0; i < 5; ++i) Write();
  ASSERT_TRUE(Step());
  Put(NameOf(PlanToEnd().logs.front()), "corrupt");
  MergeAll();
  EXPECT_EQ(CountOf(Tier::kRecent), 5U);
  EXPECT_TRUE(RestoresStateAt(PlanToEnd(), recording.last()));
}

TEST_F(Merges, ContinueAfterACorruptObjectAndAfterAHole) {
  Put(NameOf(Write()), "corrupt");
  Write();
  ASSERT_TRUE(store->Delete(NameOf(Write())));
  for (int i = 0; i < 9; ++i) Write();
  MergeAll();
  EXPECT_EQ(CountOf(Tier::kMerged), 3U);
  EXPECT_EQ(CountOf(Tier::kRecent), 2U);
}

TEST_F(Merges, KeepTheTimesOfUploadsWhereTheClockWasAhead) {
  for (int i = 0; i < 24; ++i) Write();
  io::SimBucket::Objects stamped = objects.objects();
  for (auto& [name, object] : stamped) {
    const Mark last = ParseLogName(name).value_or(LogObject()).last;
    object.modified = last.index == LogIndex(11) ? WallMillis(1) : last.time;
  }
  objects.Load(stamped);
  MergeAll();
  std::vector<LogIndex> ahead;
  const Catalog catalog = List();
  for (const Upload& upload : catalog.histories.at(0).uploads) {
    if (TimingOf(upload.last.time, upload.stored_at) == EntryTiming::kAhead) ahead.push_back(upload.last.index);
  }
  EXPECT_EQ(ahead, std::vector{LogIndex(11)});
}

}  // namespace
}  // namespace metasrv::archive
