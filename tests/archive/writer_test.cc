// Tests the state transitions of the Writer, without a node or a bucket.
#include "archive/writer/writer.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <variant>

namespace metasrv::archive::writer {
namespace {

constexpr ClusterId kOwnCluster(7);
constexpr Role kFollower{kOwnCluster, std::nullopt};
constexpr Role kLeader{kOwnCluster, Term(2)};
constexpr HistoryId kOwnHistory{kOwnCluster, 1, 1, Reason::kFirst, std::nullopt};

Mark MarkOf(std::uint64_t index) { return {LogIndex(index), Term(1), WallMillis(index), index}; }
Head HeadAt(std::uint64_t end) { return {kOwnHistory, MarkOf(end), MarkOf(1), MarkOf(1)}; }
Cursor CursorOf(std::uint64_t last) { return {kOwnHistory, MarkOf(last), true}; }
Shipped ShippedTo(std::uint64_t last, bool has_more = false) {
  return {CursorOf(last), has_more, LogObject{kOwnHistory, LogIndex(last), MarkOf(last)}};
}
Cursor NextHistory(Reason reason) { return {{kOwnCluster, 2, 2, reason, std::nullopt}, MarkOf(10), false}; }
Tick TickWithHoleAfter(std::uint64_t last) { return {.fault = ChainFault{CursorOf(last), LogIndex(20)}}; }

class WriterSteps : public ::testing::Test {
 protected:
  Output Step(const Input& input) { return writer_.Step(now_, input); }
  void Wait(Duration span) { now_ = now_ + span; }
  template <class Expected>
  [[nodiscard]] bool IsIn() const {
    return std::holds_alternative<Expected>(writer_.state());
  }
  // Passes `input` to the writer and returns the job that it starts. Throws unless that job has the type `Expected`.
  template <class Expected>
  Expected JobOf(const Input& input) {
    return std::get<Expected>(Step(input).job.value());
  }

  void ReachAttaching() {
    Step(kLeader);
    JobOf<List>(Tick{});
    JobOf<Attach>(Listed{HeadAt(10)});
  }
  // Brings the writer to the state Uploading. The archive then ends at entry 20, and no job is in flight.
  void ReachUploading() {
    ReachAttaching();
    Step(Attached{CursorOf(10)});
    JobOf<Upload>(Tick{});
    Step(Uploaded{ShippedTo(20)});
  }
  // Starts a recheck of the bucket, and meanwhile completes an upload that ends at entry 30. Returns the recheck's
  // number.
  std::uint64_t BeginRecheck() {
    Wait(options_.listing_interval);
    const Output out = Step(Tick{});
    Step(Uploaded{ShippedTo(30)});
    return out.recheck.value().number;
  }

  const ArchiverOptions options_;
  Writer writer_{options_};
  Instant now_ = Instant() + Duration::Seconds(1);
};

TEST_F(WriterSteps, ANodeWithoutAClusterListsNothing) { EXPECT_FALSE(Step(Tick{}).job); }

TEST_F(WriterSteps, AFollowerKeepsItsLogFromTheLastArchivedCommandAndListsRegularly) {
  EXPECT_EQ(Step(kFollower).hold, LogIndex(0));
  JobOf<List>(Tick{});
  const Output listed = Step(Listed{HeadAt(10)});
  EXPECT_EQ(listed.hold, LogIndex(10));
  EXPECT_FALSE(listed.job);
  EXPECT_FALSE(Step(Tick{}).job);
  Wait(options_.listing_interval);
  EXPECT_EQ(JobOf<List>(Tick{}).known.value().log_end, MarkOf(10));
}

TEST_F(WriterSteps, ALeaderUploadsOnceInAnIntervalUnlessEntriesAreLeft) {
  ReachUploading();
  EXPECT_FALSE(Step(Tick{}).job);
  Wait(options_.upload_interval);
  EXPECT_EQ(JobOf<Upload>(Tick{}).from.last, MarkOf(20));
  EXPECT_FALSE(Step(Tick{}).job) << "one job is in flight";
  EXPECT_EQ(Step(Uploaded{ShippedTo(30, true)}).hold, LogIndex(30));
  EXPECT_EQ(JobOf<Upload>(Tick{}).from.last, MarkOf(30));
}

TEST_F(WriterSteps, AFailedUploadIsRepeatedFromTheSameCursorAfterTheBackoff) {
  ReachUploading();
  Wait(options_.upload_interval);
  JobOf<Upload>(Tick{});
  Step(JobFailed{});
  Wait(options_.upload_interval);
  EXPECT_FALSE(Step(Tick{.is_failing = true, .may_retry = false}).job);
  EXPECT_EQ(JobOf<Upload>(Tick{.is_failing = true}).from.last, MarkOf(20));
}

TEST_F(WriterSteps, ALeaderThatCannotAttachListsAgainAfterAPause) {
  ReachAttaching();
  Step(Attached{std::nullopt});
  EXPECT_FALSE(Step(Tick{}).job);
  Wait(options_.upload_interval);
  JobOf<List>(Tick{});
}

TEST_F(WriterSteps, AResultFromAnEarlierLeadershipIsDropped) {
  ReachAttaching();
  Step(Role{kOwnCluster, Term(4)});
  EXPECT_FALSE(Step(Attached{CursorOf(10)}).adopts);
  JobOf<List>(Tick{});
}

TEST_F(WriterSteps, ANewHistoryWaitsForTheFullBackupOfTheOldOne) {
  ReachAttaching();
  EXPECT_FALSE(Step(Attached{NextHistory(Reason::kGap), LogIndex(10), kOwnHistory}).adopts);
  EXPECT_TRUE(IsIn<Listing>());
  EXPECT_EQ(writer_.gap_count(), 0U);
}

TEST_F(WriterSteps, AGapIsCountedAndLoggedAsAWarning) {
  ReachAttaching();
  EXPECT_EQ(Step(Attached{NextHistory(Reason::kGap)}).log.value().level, TraceKind::kWarning);
  EXPECT_EQ(writer_.gap_count(), 1U);
}

TEST_F(WriterSteps, AfterARekeyTheFirstUploadMustCoverTheAppliedEntries) {
  ReachAttaching();
  Cursor cursor = NextHistory(Reason::kRekey);
  Step(Attached{cursor, LogIndex(15)});
  EXPECT_TRUE(writer_.OwesLogAfterRekey());
  EXPECT_EQ(JobOf<Upload>(Tick{}).needed, LogIndex(15));
  cursor.is_log_object = true;
  Step(Uploaded{{cursor}});
  EXPECT_FALSE(writer_.OwesLogAfterRekey());
}

TEST_F(WriterSteps, TheLogMustReachAFullBackupThatHasBegun) {
  ReachUploading();
  Step(FullBegan{LogIndex(25)});
  Wait(options_.upload_interval);
  EXPECT_EQ(JobOf<Upload>(Tick{}).needed, LogIndex(25));
}

TEST_F(WriterSteps, ALeaderWhoseNextEntryIsPurgedListsAtOnce) {
  ReachUploading();
  Wait(options_.upload_interval);
  JobOf<Upload>(Tick{});
  Step(Uploaded{});
  JobOf<List>(Tick{});
}

TEST_F(WriterSteps, ADeposedLeaderUploadsTheRestAndThenFollows) {
  ReachUploading();
  EXPECT_TRUE(Step(kFollower).resigns);
  JobOf<Upload>(Tick{});
  Step(Uploaded{ShippedTo(30, true)});
  EXPECT_EQ(JobOf<Upload>(Tick{}).from.last, MarkOf(30));
  Step(Uploaded{ShippedTo(40)});
  EXPECT_TRUE(IsIn<Following>());
}

TEST_F(WriterSteps, ADeposedLeaderGivesUpAtTheFirstFailure) {
  ReachUploading();
  Step(kFollower);
  JobOf<Upload>(Tick{});
  Step(JobFailed{});
  EXPECT_TRUE(IsIn<Following>());
}

TEST_F(WriterSteps, AStopWaitsOnlyForAnUploadThatBeganAfterIt) {
  ReachUploading();
  Wait(options_.upload_interval);
  JobOf<Upload>(Tick{});
  EXPECT_FALSE(Step(Tick{.is_stopping = true}).ends_drain);
  EXPECT_FALSE(Step(Uploaded{ShippedTo(30)}).ends_drain);
  JobOf<Upload>(Tick{.is_stopping = true});
  EXPECT_TRUE(Step(Uploaded{ShippedTo(40)}).ends_drain);
}

TEST_F(WriterSteps, AStopDoesNotWaitForABucketThatFails) {
  ReachUploading();
  EXPECT_TRUE(Step(Tick{.is_stopping = true, .is_failing = true}).ends_drain);
}

TEST_F(WriterSteps, ARecheckAcceptsOnlyAnEndThatTheCursorHasPassedDuringTheListing) {
  for (const std::uint64_t end : {19U, 20U, 30U, 31U}) {
    Step(Role{});
    ReachUploading();
    Step(Rechecked{BeginRecheck(), HeadAt(end)});
    const Output out = Step(Tick{.may_retry = false});
    EXPECT_TRUE(out.recheck_outcome.value().has_value());
    EXPECT_EQ(IsIn<Uploading>(), end == 20 || end == 30) << end;
  }
}

TEST_F(WriterSteps, ARecheckOfAnEarlierLeadershipIsIgnored) {
  ReachUploading();
  const std::uint64_t earlier = BeginRecheck();
  Step(Role{});
  ReachUploading();
  BeginRecheck();
  Step(Rechecked{earlier, HeadAt(99)});
  EXPECT_FALSE(Step(Tick{}).recheck_outcome);
  EXPECT_TRUE(IsIn<Uploading>());
}

TEST_F(WriterSteps, TheSameHoleIsRepairedOnlyOnceInAnIntervalAndALaterOneAtOnce) {
  ReachUploading();
  EXPECT_EQ(JobOf<Upload>(TickWithHoleAfter(5)).from.last, MarkOf(5));
  EXPECT_TRUE(Step(Repaired{ShippedTo(8)}).uploaded);
  EXPECT_EQ(writer_.head().value().log_end, MarkOf(20));
  EXPECT_FALSE(Step(TickWithHoleAfter(5)).job);
  EXPECT_TRUE(JobOf<Upload>(TickWithHoleAfter(12)).is_repair);
}

TEST_F(WriterSteps, AHoleWhoseEntriesArePurgedCostsAFullBackup) {
  ReachUploading();
  JobOf<Upload>(TickWithHoleAfter(5));
  EXPECT_TRUE(Step(Repaired{}).demands_full);
  EXPECT_EQ(writer_.gap_count(), 1U);
}

TEST_F(WriterSteps, AMissingFullBackupIsTakenAgainUnlessOneIsRunning) {
  ReachUploading();
  EXPECT_FALSE(Step(Tick{.is_full_running = true, .fault = ChainFault()}).demands_full);
  EXPECT_TRUE(Step(Tick{.fault = ChainFault()}).demands_full);
}

}  // namespace
}  // namespace metasrv::archive::writer
