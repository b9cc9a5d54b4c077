#include "archive/writer/retention.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "archive/writer/head.h"
#include "tests/archive/recording.h"

namespace metasrv::archive {
namespace {

constexpr std::uint64_t kRetentionMs = 250;
constexpr std::uint64_t kFullIntervalMs = 100;
constexpr std::uint64_t kClockJumpMs = 1'000'000;  // the size of a jump of the leader's wall clock

io::Result<void> ReportIntact(const FullBackup& /*full*/) { return {}; }

// Wraps a store so that a test can set modification times and free space, and can make it fail after `deletions_left`
// deletions.
class InterruptedStore final : public io::ObjectStore {
 public:
  explicit InterruptedStore(io::ObjectStore& store) : store_(store) {}

  io::Result<void> Put(const std::string& name, std::string_view bytes) override { return store_.Put(name, bytes); }
  io::Result<std::unique_ptr<io::ObjectUpload>> BeginUpload(const std::string& name) override {
    return store_.BeginUpload(name);
  }
  io::Result<void> AbortUploads(const std::string& prefix) override { return store_.AbortUploads(prefix); }
  io::Result<std::string> Get(const std::string& name, std::uint64_t offset, std::size_t bytes) override {
    return store_.Get(name, offset, bytes);
  }
  io::Result<std::vector<io::ObjectInfo>> List(const std::string& prefix, const std::string& after,
                                               std::size_t count) override {
    std::vector<io::ObjectInfo> objects = store_.List(prefix, after, count).value();
    for (io::ObjectInfo& object : objects) {
      if (modified.contains(object.name)) object.modified = modified[object.name];
    }
    return objects;
  }
  io::Result<void> Delete(const std::string& name) override {
    if (deletions_left == 0) return std::unexpected(io::Error{io::ErrorKind::kIo, "interrupted"});
    --deletions_left;
    return store_.Delete(name);
  }
  std::optional<std::uint64_t> FreeBytes() override { return free_bytes ? free_bytes() : std::nullopt; }
  void Cancel() override { store_.Cancel(); }

  std::map<std::string, WallMillis> modified;
  std::size_t deletions_left = SIZE_MAX;
  std::function<std::optional<std::uint64_t>()> free_bytes;

 private:
  io::ObjectStore& store_;
};

struct ExpiringArchive : TestArchive {
  // Applies the retention policy until nothing is left to delete, or until the store fails.
  void Expire(std::uint64_t now_ms) {
    const ArchiverOptions options{.retention = Duration::Millis(kRetentionMs),
                                  .full_interval = Duration::Millis(kFullIntervalMs),
                                  .delete_step_objects = 3};
    for (bool has_more = true; has_more;) {
      has_more = ExpireSome(interrupted, history, WallMillis(now_ms), options, ReportIntact).value_or(false);
    }
  }

  // Sets the modification time of each object that has none yet, as a store with its own clock would.
  void Stamp(std::uint64_t time_ms) {
    for (const std::string& name : Names()) interrupted.modified.emplace(name, WallMillis(time_ms));
  }

  // Adds a full backup at every tenth index from `from` to `to`, each followed by a log object of ten entries. Each
  // time is ten times its index.
  void PutScheduledBackups(const HistoryId& id, std::uint64_t from, std::uint64_t to) const {
    for (std::uint64_t index = from; index <= to; index += 10) {
      PutEmptyFull(id, index, 10 * index);
      PutEmptyLog(id, index + 1, index + 10, 10 * index + 100);
    }
  }

  [[nodiscard]] std::uint64_t OldestIndex() const {
    return List().histories.at(0).intervals.at(0).from().index.value();
  }

  InterruptedStore interrupted{*store};
};

class Retention : public ::testing::Test, protected ExpiringArchive {};

TEST_F(Retention, KeepsTheLastFullBackupBeforeThePeriodAndAllAfterIt) {
  PutScheduledBackups(history, 10, 90);
  Expire(900);
  EXPECT_EQ(OldestIndex(), 60U);
  EXPECT_EQ(Names().size(), 4 * 3 + 1U);  // four backups with their logs, and the log object that ends at 60
}

TEST_F(Retention, DeletesExpiredHistoriesButNoNewerOneNoOtherClusterAndNoForeignObject) {
  PutScheduledBackups(HistoryNumber(1, Reason::kFirst, 2), 10, 20);
  PutEmptyLog(HistoryNumber(4, Reason::kGap), 1, 2, 3);
  Put(LogPrefixOf(HistoryNumber(1), Tier::kRecent) + "0-notes");
  Put(FullPrefixOf(HistoryNumber(1)) + "notes");
  history = HistoryNumber(3, Reason::kGap);
  PutScheduledBackups(history, 60, 90);
  const std::vector<std::string> kept = Names();
  PutScheduledBackups(HistoryNumber(1), 10, 20);
  PutEmptyLog(HistoryNumber(2, Reason::kGap), 41, 50, 500);
  Expire(900);
  EXPECT_EQ(Names(), kept);
}

TEST_F(Retention, DeletesNothingWhileTheCurrentHistoryHasNoFullBackup) {
  PutScheduledBackups(history, 10, 90);
  history = HistoryNumber(2, Reason::kGap);
  PutEmptyLog(history, 200, 210, 2100);
  const std::vector<std::string> before = Names();
  Expire(2100);
  EXPECT_EQ(Names(), before);
}

TEST_F(Retention, KeepsAHistoryWithoutAFullBackupUntilItsEndHasExpired) {
  const HistoryId only_log = HistoryNumber(1);
  PutEmptyLog(only_log, 1, 2, 20);
  PutEmptyLog(only_log, 3, 4, 700);
  const HistoryId uploading = HistoryNumber(2, Reason::kGap);
  PutEmptyLog(uploading, 6, 7, 70);
  ASSERT_TRUE(store->Delete(NameOf(PutEmptyFull(uploading, 5, 700))));
  history = HistoryNumber(3, Reason::kGap);
  PutScheduledBackups(history, 60, 90);
  const std::vector<std::string> before = Names();
  Expire(900);
  EXPECT_EQ(Names(), before);
  PutScheduledBackups(history, 100, 110);
  Expire(1100);
  EXPECT_EQ(List().histories.at(0).id, history);
}

TEST_F(Retention, DeletesTheOldFullBackupsOfAnIdleCluster) {
  for (std::uint64_t time_ms = 100; time_ms <= 900; time_ms += 100) PutEmptyFull(history, 7, time_ms);
  Expire(900);
  EXPECT_EQ(Names().size(), 4 * 2U);
}

TEST_F(Retention, IsNotHeldUpByAnOldForeignObject) {
  Put(FullPrefixOf(history) + "notes");
  Stamp(1);
  PutScheduledBackups(history, 10, 90);
  Stamp(900);
  Expire(900);
  EXPECT_EQ(OldestIndex(), 60U);
}

TEST_F(Retention, SurvivesASecondJumpOfTheClock) {
  PutScheduledBackups(history, 10, 50);
  PutEmptyFull(history, 60, kClockJumpMs);
  PutEmptyLog(history, 61, 70, 700);
  PutScheduledBackups(history, 70, 90);
  Expire(2 * kClockJumpMs);
  EXPECT_EQ(OldestIndex(), 50U);
}

TEST_F(Retention, InAFullDirectoryGivesUpAllButTheLastFullBackupOldestFirst) {
  PutScheduledBackups(history, 10, 20);
  history = HistoryNumber(2, Reason::kGap);
  PutScheduledBackups(history, 50, 60);
  interrupted.free_bytes = [this] { return 100 - Names().size(); };
  for (const std::uint64_t oldest : {20, 50, 60}) {
    ASSERT_TRUE(ExpireOldest(interrupted, history, {}, ReportIntact).value().value().has_freed_space);
    EXPECT_EQ(OldestIndex(), oldest);
  }
  EXPECT_FALSE(ExpireOldest(interrupted, history, {}, ReportIntact).value());
  EXPECT_EQ(List().histories.at(0).intervals.at(0).to.index, LogIndex(70));
}

TEST_F(Retention, DeletesNothingEarlyInABucketOrWhereSpaceIsLeft) {
  PutScheduledBackups(history, 10, 90);
  EXPECT_FALSE(ExpireOldest(interrupted, history, {}, ReportIntact).value());
  interrupted.free_bytes = [] { return std::uint64_t{1} << 30U; };
  EXPECT_FALSE(ExpireOldest(interrupted, history, {}, ReportIntact).value());
  EXPECT_EQ(OldestIndex(), 10U);
}

TEST_F(Retention, ReportsAnEarlyDeletionThatFreedNoSpace) {
  PutScheduledBackups(history, 10, 90);
  interrupted.free_bytes = [] { return 0; };
  EXPECT_FALSE(ExpireOldest(interrupted, history, {}, ReportIntact).value().value().has_freed_space);
}

TEST_F(Retention, KeepsTheBackupBeforeACorruptOne) {
  PutScheduledBackups(history, 10, 90);
  const auto read_back = [](const FullBackup& full) -> io::Result<void> {
    if (full.at.index != LogIndex(60)) return {};
    return std::unexpected(io::Error{io::ErrorKind::kCorrupt, "corrupt"});
  };
  const ArchiverOptions options{Duration::Millis(kRetentionMs), Duration::Millis(kFullIntervalMs)};
  EXPECT_FALSE(ExpireSome(*store, history, WallMillis(900), options, read_back).value());
  EXPECT_EQ(OldestIndex(), 50U);
}

TEST_F(Retention, DeletesNoHistoryWhileNoLaterBackupIsIntact) {
  PutScheduledBackups(history, 10, 10);
  history = HistoryNumber(2, Reason::kGap);
  PutScheduledBackups(history, 60, 90);
  const auto before = Names();
  const auto read_back = [](const FullBackup&) -> io::Result<void> {
    return std::unexpected(io::Error{io::ErrorKind::kCorrupt, "corrupt"});
  };
  const ArchiverOptions options{Duration::Millis(kRetentionMs), Duration::Millis(kFullIntervalMs)};
  interrupted.free_bytes = [] { return 0; };
  EXPECT_FALSE(ExpireSome(interrupted, history, WallMillis(900), options, read_back));
  EXPECT_FALSE(ExpireOldest(interrupted, history, options, read_back));
  EXPECT_EQ(Names(), before);
}

TEST_F(Retention, LeavesATombstoneWhereDeletionsLeaveMarkers) {
  objects.SetVersioned(true);
  const HistoryId old = std::exchange(history, HistoryNumber(2, Reason::kGap));
  PutScheduledBackups(old, 10, 20);
  PutScheduledBackups(history, 60, 90);
  while (ExpireSome(*store, history, WallMillis(900),
                    {Duration::Millis(kRetentionMs), Duration::Millis(kFullIntervalMs)}, ReportIntact)
             .value()) {
  }
  EXPECT_EQ(Names().front(), TombstoneOf(old));
  EXPECT_EQ(ListHistories(*store, old.cluster).value(), std::vector{history});
  PutEmptyFull(old, 30, 300);
  EXPECT_EQ(List().histories.size(), 2U);
}

// A leader that writes objects, begins histories and applies the retention policy in random order.
class RandomLeader : public ExpiringArchive {
 public:
  void Step() {
    now_ += Draw(1, 60);
    switch (Draw(0, 9)) {
      case 0: BeginHistory(); break;
      case 1:
      case 2:
      case 3: WriteFull(); break;
      case 4:
      case 5: ExpireUpTo(Draw(0, 8), Clock()); break;
      default: WriteLog(); break;
    }
    if (store_has_clock_) Stamp(now_);
  }

  void CheckThatTheRestIsDeleted() {
    now_ += kFullIntervalMs;
    WriteFull();
    if (store_has_clock_) Stamp(now_);
    ExpireUpTo(SIZE_MAX, now_);
    if (clock_jumps_ || full_times_.size() < 4) return;
    const WallMillis cutoff(std::min(now_ - kRetentionMs, full_times_[full_times_.size() - 4]));
    for (const History& left : List().histories) {
      if (left.intervals.empty()) {
        RC_ASSERT(FindLogEnd(*store, left.id, LogIndex(0)).value().value().time >= cutoff);
        continue;
      }
      const Interval& interval = left.intervals.front();
      RC_ASSERT(interval.to.time >= cutoff);
      if (interval.fulls.size() != 1) RC_ASSERT(interval.fulls[1].at.time > cutoff);
      const bool may_have_older_logs = interval.from().time > cutoff;
      // One additional log object may remain, which ends at the first full backup.
      RC_ASSERT(may_have_older_logs || left.objects <= 2 * interval.fulls.size() + interval.logs.size() + 1);
    }
  }

 private:
  // A point that the archive could restore when it was written.
  struct Point {
    std::uint32_t history;
    LogIndex index;
    std::uint64_t time_ms;
  };

  static std::uint64_t Draw(std::uint64_t low, std::uint64_t high) {
    return *rc::gen::resize(100, rc::gen::inRange(low, high + 1));
  }

  [[nodiscard]] std::uint64_t Clock() const {
    return clock_jumps_ ? now_ + *rc::gen::element(0UL, kClockJumpMs, -kClockJumpMs) : now_;
  }

  void BeginHistory() {
    history = HistoryNumber(history.ordinal + 1, Reason::kGap);
    index_ += 5;
    log_time_ = now_;
  }

  // If the store has no clock, retention measures time by counting full backups. So they must keep to their schedule
  // when the leader's clock jumps.
  void WriteFull() {
    if (!store_has_clock_ && clock_jumps_) now_ = std::max(now_, full_at_ + kFullIntervalMs);
    full_at_ = now_;
    const std::uint64_t time_ms = std::max(Clock(), log_time_);
    was_full_ahead_ |= time_ms > now_;
    PutEmptyFull(history, index_, time_ms);
    full_times_.push_back(time_ms);
    if (time_ms == now_) points_.push_back({history.tag, LogIndex(index_), now_});
  }

  void WriteLog() {
    const std::uint64_t first = index_ + 1;
    index_ += Draw(1, 3);
    log_time_ = now_;
    PutEmptyLog(history, first, index_, now_);
    points_.push_back({history.tag, LogIndex(index_), now_});
  }

  void ExpireUpTo(std::size_t deletions, std::uint64_t clock_ms) {
    std::vector<Target> promised = {{.index = LogIndex(index_), .history = history.tag}};
    for (const Point& point : points_) {
      if (point.time_ms < now_ - kRetentionMs) continue;
      promised.push_back({.index = point.index, .history = point.history});
      if (was_full_ahead_ && !store_has_clock_) continue;
      promised.push_back({.time = WallMillis(point.time_ms), .history = point.history});
      promised.push_back({.time = WallMillis(now_ - kRetentionMs), .history = point.history});
    }
    const Catalog before = List();
    interrupted.deletions_left = deletions;
    Expire(clock_ms);
    const Catalog after = List();
    for (const Target& target : promised) {
      RC_ASSERT(FindIntervals(after, target).size() == FindIntervals(before, target).size());
    }
    for (const History& left : after.histories) RC_ASSERT(left.intervals.size() <= 1U);
  }

  const bool store_has_clock_ = Draw(0, 1) == 1;
  const bool clock_jumps_ = Draw(0, 1) == 1;
  bool was_full_ahead_ = false;
  std::uint64_t now_ = 2 * kClockJumpMs;
  std::uint64_t log_time_ = now_;
  std::uint64_t full_at_ = 0;
  std::uint64_t index_ = 1;
  std::vector<std::uint64_t> full_times_;
  std::vector<Point> points_;
};

RC_GTEST_PROP(AnyRetention, KeepsThePeriodRestorableAndDeletesTheRest, ()) {
  RandomLeader leader;
  for (int steps = *rc::gen::inRange(0, 80); steps > 0; --steps) leader.Step();
  leader.CheckThatTheRestIsDeleted();
}

}  // namespace
}  // namespace metasrv::archive
